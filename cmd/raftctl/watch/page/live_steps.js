/* -- repeated timeouts as one step, for the live page and the report -----------------------------------------------

   The recording marks the steps of a campaign that cannot succeed with the event "again". The first of them brings its own
   sentence. The others only change the picture: that of the next step, or until there is one, that of the newest step. */
/* global change, changing, newWorld, readRecording */

const newSteps = (head) => ({ head, list: [], open: [], merged: new Map(), world: newWorld(head.nodes) });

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
  change(steps.world, events.filter((event) => Object.hasOwn(changing, event[1])).map(([ms, name, ...rest]) => ({ ms, kind: name, rest, at: 0 })));
  const again = events.find((event) => event[1] === "again")?.slice(2);
  if (again?.length > 0) {
    keepStep(steps, events, [say[0], "say", ...again]);
  } else if (again && steps.list.length > 0) {
    mergeEvents(steps, events);
  } else {
    keepStep(steps, events, say);
  }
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
