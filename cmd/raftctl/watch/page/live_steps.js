/* -- repeated timeouts as one step, for the live page and the report -----------------------------------------------

   A node without a majority times out several times a second, for as long as the fault lasts. Its first round is told
   in full, the second one is one step, and later rounds only change the picture: that of the next step, or
   until there is one, that of the newest step. The sides do not show whom a node reaches over bad links, so
   there a round is in vain if the node has asked the same before, and no election was won since. */
/* global change, changing, newWorld, quorumOf, readRecording */

function newSteps(head) {
  return { head, list: [], open: [], merged: new Map(), world: newWorld(head.nodes), asked: new Set(), isRepeating: false,
    tried: new Set(), isRetrying: false };
}

// The running voters that node n reaches, itself included.
function countReached(world, n) {
  const reaches = (node, i) => node.side === world.nodes[n - 1].side && !["down", "paused"].includes(node.role) && (world.voters?.includes(i + 1) ?? true);
  return world.nodes.filter(reaches).length;
}

function tellAgain(steps) {
  steps.asked.clear();
  steps.tried.clear();
  steps.isRepeating = steps.isRetrying = false;
}

/** Notes the requests for votes of one step. The term of a pre-vote is 0, and the vote that follows it is no repetition.
    @param {{tried: Set<string>, isRetrying: boolean}} steps @param {number[]} askers @param {number} term @param {boolean} hasBadLinks @returns {void} */
function noteRequests(steps, askers, term, hasBadLinks) {
  const requests = askers.map((n) => `${n} ${term > 0}`);
  steps.isRetrying = hasBadLinks && requests.every((one) => steps.tried.has(one));
  if (hasBadLinks) requests.forEach((one) => steps.tried.add(one));
}

// Of a repeated round, only the last state of each node is kept.
function mergeEvents({ merged }, events) {
  for (const event of events.filter(([, kind]) => Object.hasOwn(changing, kind))) {
    const key = ["node", "votes", "timer"].includes(event[1]) ? `${event[1]} ${event[2]}` : event;
    merged.delete(key);
    merged.set(key, event);
  }
}

const listMerged = ({ merged }, ms) => [...merged.values()].map((event) => [ms, ...event.slice(1)]);

function keepStep(steps, events, say) {
  steps.list.push({ events: [...listMerged(steps, (events[0] ?? say)[0]), ...events], say });
  steps.merged.clear();
}

function addStep(steps, events, say) {
  const { world, head } = steps;
  const [, , kind, n, term, hasBadLinks = false] = events.findLast((event) => event[1] === "fact") || [];
  const wasLeader = world.nodes[n - 1]?.role === "leader";
  change(world, events.filter((event) => Object.hasOwn(changing, event[1])).map(([ms, name, ...rest]) => ({ ms, kind: name, rest, at: 0 })));
  const quorum = quorumOf(head, world);
  const actors = [n, ...events.filter((event) => event[1] === "node").map((event) => event[2])];
  const lacksMajority = actors.every((one) => one > 0 && countReached(world, one) < quorum);
  if (kind === "ask") noteRequests(steps, actors, term, hasBadLinks);
  const isInVain = ["ask", "answer", "split", "leave"].includes(kind) && !wasLeader && !world.frozen && (lacksMajority || steps.isRetrying);
  if (["network", "process", "time", "members", "broken"].includes(kind) || kind === "won" && steps.tried.size > 0) tellAgain(steps);

  if (isInVain && !steps.isRepeating && kind === "ask" && (steps.asked.has(n) || steps.isRetrying)) {
    const why = !lacksMajority ? "Its last attempt has not succeeded, and links have a fault. Further repeated attempts are not shown."
      : `It reaches at most ${countReached(world, n)} of ${world.voters?.length ?? head.nodes.length} voters, itself included, and needs ${quorum} votes. ` +
      "Further attempts by nodes without a majority are not shown.";
    const act = world.nodes[n - 1].source ? "asks for votes" : "times out";
    keepStep(steps, events, [say[0], "say", `${head.nodes[n - 1]} ${act} again.`, why]);
    steps.isRepeating = true;
  } else if (isInVain && steps.isRepeating) {
    mergeEvents(steps, events);
  } else {
    keepStep(steps, events, say);
  }
  if (isInVain && kind === "ask") steps.asked.add(n);
}

function addEvent(steps, event) {
  if (event[1] === "say") addStep(steps, steps.open.splice(0), event); else steps.open.push(event);
}

// Is the newest step a part of the start of the cluster? That ends a second after its first leader.
const isStarting = ({ steps }) => steps.at(-1).ms < (steps.find((one) => one.roles.some(({ role }) => role === "leader"))?.ms ?? Infinity) + 1000;

// more: events without a time, which belong to the newest step.
function makeFilm(steps, more) {
  const events = steps.list.flatMap((step) => [...step.events, step.say]);
  const say = events.pop();
  return readRecording({ ...steps.head, events: [...events, ...listMerged(steps, say[0]), ...more.map((event) => [say[0], ...event]), say] });
}

// A recording that is over gets a step for what was merged at its end.
function foldFilm({ events, ...head }) {
  const steps = newSteps(head);
  const [ms] = events.at(-1);
  events.forEach((event) => addEvent(steps, event));
  if (steps.merged.size > 0) keepStep(steps, [[ms, "fact", "comment", 0, 0]], [ms, "say", "This is the state after the last attempt."]);
  return makeFilm(steps, []);
}
