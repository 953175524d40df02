/* -- a recording: small changes with sentences between them --------------------------------------------------------

   A step is all changes up to the next sentence. A place is a number: 3 is the end of step 3, and 2.5 is half way from
   step 2 to it. Steps take about the same time to watch, however long they took in the cluster. The state is computed
   from the place alone, so going back is the same as going forward. */

const { PI, abs, ceil, floor, log10, max, min, round } = Math;
const clamp = (value, low, high) => min(max(value, low), high);
const saveEvery = 16;

function newWorld(names) {
  const node = { role: "down", term: 0, vote: 0, votes: [], log: [], gone: [], begin: 0, beginTerm: 0, commit: 0, timer: [0, 0], since: -9, side: 0 };
  return { nodes: names.map((name) => ({ ...node, name })), frozen: 0, voters: null, learners: [], still: [] };
}

// What each kind of event changes. Lists are replaced and never changed, since older worlds share them.
const changing = {
  node(world, { at, rest: [n, role, term, vote, isPre = false] }) {
    const node = world.nodes[n - 1];
    if (role !== node.role) node.since = at;
    if (role !== "leader" && (role !== node.role || term !== node.term || vote !== node.vote)) node.votes = role === "candidate" && vote === n ? [n] : [];
    Object.assign(node, { role, term, vote, isPre });
  },
  votes(world, { rest: [n, ...votes] }) { world.nodes[n - 1].votes = votes; },
  log(world, { at, rest: [n, from, terms] }) {
    const node = world.nodes[n - 1];
    if (from <= node.begin || from > node.begin + node.log.length + 1) Object.assign(node, { begin: from - 1, beginTerm: 0, log: [] });
    const kept = from - 1 - node.begin;
    const cut = node.log.slice(kept).map((entry, i) => ({ ...entry, index: node.begin + kept + i + 1, at }));
    node.gone = [...node.gone.filter((entry) => entry.at > at - 1), ...cut];
    node.log = [...node.log.slice(0, kept), ...terms.map((term) => ({ term, at }))];
  },
  snapshot(world, { rest: [n, index, term] }) {
    const node = world.nodes[n - 1];
    node.log = node.log.slice(max(index - node.begin, 0));
    Object.assign(node, { begin: index, beginTerm: term });
  },
  commit(world, { rest: [n, commit, source] }) { Object.assign(world.nodes[n - 1], { commit, source }); },
  late(world, { rest: [n, isLate] }) { world.nodes[n - 1].isLate = isLate; },
  sample(world, { rest: [n, sample] }) { takeSample(world.nodes[n - 1], sample); },
  timer(world, { ms, rest: [n, length] }) { world.nodes[n - 1].timer = [ms, length]; },
  sides(world, { rest: [sides, majority] }) {
    const sorted = majority ? [sides[majority - 1], ...sides.filter((side, i) => i !== majority - 1)] : sides;
    world.namesSides = sides.length > (majority ? 2 : 1); // Else the second one is cut off.
    world.nodes.forEach((node, i) => { node.side = max(0, sorted.findIndex((side) => side.includes(i + 1))); });
  },
  members(world, { rest: [voters, learners, quorum] }) { Object.assign(world, { voters, learners: learners || [], quorum }); },
  frozen(world, { rest: [on, nodes] }) { Object.assign(world, { frozen: on, still: nodes || [] }); },
};

const copyWorld = (world) => ({ ...world, nodes: world.nodes.map((node) => ({ ...node })) });

function change(world, changes) {
  for (const one of changes) changing[one.kind](world, one);
  return world;
}

function worldAt(film, at) {
  const whole = clamp(floor(at), 0, film.steps.length - 1);
  const saved = floor(whole / saveEvery);
  const world = copyWorld(film.saved[saved]);
  for (let i = saved * saveEvery + 1; i <= whole; i++) change(world, film.steps[i].changes);
  const next = film.steps[whole + 1];
  if (next && at > whole) change(world, next.changes.filter((one) => one.at <= at));
  alignBusyLogs(world);
  return world;
}

// The write that an entry has, as [key, value]; the key is "" if it has the members. Only the course knows them.
const writeOf = (film, index, term) => film.values?.find((one) => one[0] === index && one[1] === term)?.slice(2);

// What the committed writes have made of a node's state machine: "x=2".
function stateOf(film, node) {
  const writes = node.log.slice(0, max(0, node.commit - node.begin)).map(({ term }, i) => writeOf(film, node.begin + i + 1, term));
  return node.role === "down" ? "" : [...new Map(writes.filter((write) => write?.[0]))].map((write) => write.join("=")).join(" ");
}

const isMember = (world, i) => !world.voters || [...world.voters, ...world.learners].includes(i + 1);

// What the state of programs and servers is inferred from: "messages", "probes", both, or "" for nodes that report it.
const sourceOf = (nodes) => [...new Set(nodes.map((node) => node.source).filter(Boolean))].sort().join(" and ");

// The cluster's clock at this place.
function clockAt(film, at) {
  const { points } = film.steps[clamp(ceil(at), 0, film.steps.length - 1)];
  const i = clamp(points.findIndex((point) => point[0] >= at), 1, points.length - 1);
  const [[a, from], [b, to]] = [points[i - 1], points[i]];
  return b > a ? from + (to - from) * clamp((at - a) / (b - a), 0, 1) : to;
}

function readSteps(film, events) {
  let changes = [];
  let part = null;
  let fact = {};
  // A text of the author is a step of its own: its first sentence, and the others in the place of the reason.
  const note = (ms, text) => {
    const sign = / \[(to|from|waits for) (n\d+): ([^\]]*)\]/g; // draws a client
    const clients = [...text.matchAll(sign)].map(([, way, name, label]) => ({ way, label, node: film.nodes.indexOf(name) + 1 }));
    const [, say, why] = text.replace(sign, "").match(/^(.*?[.?](?= |$)|.*) ?(.*)$/);
    film.steps.push({ ms, changes, part: null, fact: { kind: "comment" }, say, why, clients, focus: null });
    changes = [];
  };
  for (const [ms, kind, ...rest] of events) {
    if (kind === "say" && film.intro && film.steps.length === 0) note(ms, film.intro);
    if ((kind === "part" || kind === "say") && rest[0].startsWith("> ")) {
      for (const text of rest[0].slice(2).split(" > ")) note(ms, text);
    } else if (kind === "part") {
      part = { text: rest[0], step: film.steps.length, isTerm: Boolean(rest[1]) };
      film.parts.push(part);
    } else if (kind === "fact") {
      fact = { kind: rest[0], node: rest[1], term: rest[2], [{ process: "isError", write: "hasClient" }[rest[0]] ?? "ms"]: rest[3] };
    } else if (kind === "say") {
      film.steps.push({ ms, changes, part: fact.kind === "comment" ? null : part, fact, say: rest[0], why: rest[1] || "", focus: rest[2] || null });
      changes = [];
    } else if (kind !== "again") {
      changes.push({ ms, kind, rest });
    }
  }
  if (film.steps.length === 0) film.steps.push({ ms: 0, changes, part, fact, say: "Nothing has happened yet.", why: "", focus: null });
}

// Wrong answers are found up to a second after they came. Their step stands where the last one came, and the other one
// keeps its changes. A step of steady writes cannot be divided, so it stays before them.
function placeAnswers({ steps, parts }) {
  const found = steps.findIndex((one) => one.fact.ms !== undefined);
  if (found < 1) return;
  const own = steps[found];
  const { ms } = own.fact;
  let i = found;
  while (i > 1 && steps[i - 1].ms > ms && !(steps[i - 1].fact.kind === "busy" && steps[i - 2].ms <= ms)) i--;
  const before = steps[i - 1];
  const late = round(before.ms - ms);
  const why = late > 0 ? `${own.why} The last of these responses arrived ${late} ms before this picture.` : own.why;
  steps[found] = { ...own, fact: { kind: "comment" }, say: `The run continued after the incorrect responses in step ${i + 1}.`, why: "Responses are checked some time after they arrive." };
  const isInPlace = i === found && own.ms <= max(ms, before.ms);
  steps.splice(i, isInPlace ? 1 : 0, { ...own, why, ms: max(ms, before.ms), changes: isInPlace ? own.changes : [], part: before.part });
  for (const part of parts) if (part.step >= i && !isInPlace) part.step++;
}

// A line of a program belongs to the first step that ends at its time or later. The last moment is that of the last step.
// If its node changes at that time, it belongs to the last step with such a change.
function addPrints(film) {
  let i = 0;
  for (const [ms, name, line] of film.prints || []) {
    while (i < film.steps.length - 1 && (film.steps[i].ms < ms || film.steps.at(-1).ms <= ms)) i++;
    const isOwn = (one) => one.ms === ms && ["node", "log"].includes(one.kind) && film.nodes[one.rest[0] - 1] === name;
    let own = i;
    for (let k = i + 1; k < film.steps.length && film.steps[k - 1].ms <= ms; k++) if (film.steps[k].changes.some(isOwn)) own = k;
    (film.steps[own].prints ??= []).push(`${name} | ${line.replace(/\\x1b\[[\d;]*m/g, "")}`); // without colour codes
  }
}

// The sentence comes first, then the changes happen in the order of their times.
function placeChanges(film, step, i) {
  const order = new Map();
  for (const { ms } of step.changes) if (!order.has(ms)) order.set(ms, order.size);
  const room = min(0.2 + 0.04 * order.size, 0.45) / max(order.size - 1, 1);
  for (const one of step.changes) one.at = i === 0 ? -1 : i - 0.6 + room * order.get(one.ms);
  step.seconds = clamp(0.9 + 0.4 * order.size, 1.7, 3.3);
  step.points = [[i - 1, i > 0 ? film.steps[i - 1].ms : 0], ...[...order].map(([ms, n]) => [i - 0.6 + room * n, ms]), [i, step.ms]];
}

// A message fails if it is lost, or is not seen to arrive behind a cut or at a dead node.
function followMessages(film, step) {
  const stored = new Set(step.changes.filter(({ kind, rest }) => kind === "log" && rest[2].length > 0).map(({ ms, rest }) => `${ms} ${rest[0]}`));
  for (const { kind, rest, at, ms } of step.changes) {
    const [id, from, to, term, load, isBlocked = false] = rest;
    const flight = film.flights.get(id);
    if (kind === "send") film.flights.set(id, { id, from, to, term, load, sent: at, fails: isBlocked });
    if (kind === "held" && flight) flight.isHeld = true;
    if (["got", "lost", "unseen"].includes(kind) && flight) {
      flight.end = max(at, flight.sent + 0.12);
      flight.isLost = kind !== "got";
      flight.fails = kind === "unseen" ? flight.fails : kind === "lost";
      flight.isStored = kind === "got" && flight.load.terms && stored.has(`${ms} ${flight.to}`);
    }
  }
}

// The steps that led to a failure: the election of its term, and the faults, deletions and elections of its node since then.
// Of earlier steps: the last change of the network, and the last end and start of its node.
function findCauses({ steps, failure }) {
  const { node, term } = steps[failure].fact;
  const before = steps.slice(0, failure).map((one, i) => ({ ...one.fact, i, isChanged: node > 0 && i > 0 && (one.roles[node - 1].role === "down") !== (steps[i - 1].roles[node - 1].role === "down") }));
  const isElection = (one) => ["ask", "answer", "split", "won", "leave"].includes(one.kind);
  const wanted = term || before.findLast((one) => one.kind === "won")?.term;
  const begin = before.find((one) => isElection(one) && one.term === wanted)?.i ?? failure;
  const earlier = before.slice(0, begin);
  const since = before.slice(begin).filter((one) => isElection(one) ? one.term === wanted || one.node === node : ["process", "network", "delete", "loss", "clock"].includes(one.kind));
  return [...earlier.filter((one) => one.kind === "network").slice(-1), ...earlier.filter((one) => one.isChanged).slice(-2), ...since].map((one) => one.i).sort((a, b) => a - b);
}

/** Returns the step at which a failed run opens: the restart in which a node has lost its state, or else the failure.
    @param {any} film
    @returns {number} */
function markDecisiveStep(film) {
  const { steps, failure } = film;
  const node = film.nodes.indexOf(film.bad_restart);
  const isDown = (i) => steps[i].roles[node].role === "down";
  const wasDown = (i) => isDown(i - 1) || steps[i].changes.some(({ kind, rest }) => kind === "node" && rest[0] === node + 1 && rest[1] === "down");
  const restart = node < 0 ? -1 : steps.findLastIndex((_, i) => i > 0 && i < failure && wasDown(i) && !isDown(i));
  if (restart < 0) return failure;

  steps[restart].why = `This restart leads to the failure in step ${failure + 1}: ${steps[failure].say}`;
  film.causes = [...new Set([...film.causes, restart])].sort((a, b) => a - b);
  return restart;
}

/** Probes never show a log, so none is missing.
    @param {LogOwner} node
    @returns {boolean} */
const isLogMissing = (node) => node.term > 0 && node.commit === null && lastIndexOf(node) === 0 && node.source !== "probes";

function readRecording(data) {
  const { events } = data;
  const most = (kind, value) => events.reduce((high, event) => event[1] === kind ? max(high, value(event)) : high, 1);
  const film = { ...data, nodes: [...data.nodes], steps: [], parts: [], flights: new Map(), saved: [],
    patience: most("timer", (event) => event[3]), longest: most("log", (event) => event[3] + event[4].length - 1) };
  for (let n = most("node", (event) => event[2]); film.nodes.length < n;) film.nodes.push(`n${film.nodes.length + 1}`);
  readSteps(film, events);
  placeAnswers(film);
  const world = newWorld(film.nodes);
  film.steps.forEach((step, i) => {
    placeChanges(film, step, i);
    const ofWorld = step.changes.filter((one) => Object.hasOwn(changing, one.kind));
    change(world, ofWorld);
    followMessages(film, step);
    step.changes = ofWorld;
    step.roles = world.nodes.map(({ role, term, source }) => ({ role, term, source }));
    step.lacksLogs = Boolean(film.lacks_records) && world.nodes.some(isLogMissing);
    if (i % saveEvery === 0) film.saved.push(copyWorld(world));
  });
  addPrints(film);
  film.failure = film.steps.findIndex((one) => one.fact.kind === "broken");
  film.causes = film.failure >= 0 ? findCauses(film) : [];
  film.decisive = markDecisiveStep(film);
  film.flights = [...film.flights.values()];
  // A lost message soon leaves the picture, and so does one whose fate is not known.
  for (const flight of film.flights.filter((one) => !one.isHeld)) {
    if (flight.end === undefined && film.steps.length - flight.sent > 3) flight.isLost = true;
    if (flight.isLost) flight.end = min(flight.end ?? Infinity, ceil(flight.sent + 0.01) + 0.4);
  }
  return film;
}
