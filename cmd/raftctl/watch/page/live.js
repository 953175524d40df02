/* -- live: follows a running cluster, and commands it ---------------------------------------------------------------

   GET now?run=R&from=N    lines of JSON: the present state, then the head of the recording and its events. The first N
                           of those are left out if the recording is still that of run R. When a node is added, the
                           recording begins again with a new head.
   POST act                {"word": "kill", "node": "n2"} or {"word": "drop", "message": "n2.7"}. With "wait": false the
                           answer has the number of the command, and the present state has its output later.
                           "started_ms" names the run, and "clicked_ms" is a time on the server's clock. Both expire.

   The address has a key behind "#key=", which a browser does not send. Without it the page can only watch. */

const pollMs = { commanding: 200, watching: 500, failed: 2000 };
// A page whose request has waited this long is not live any more.
const silenceMs = 2000;
const silent = "no response";
// The steps that wait are played within about this time. More of them than behindMost are skipped.
const behindMs = 10000;
const behindMost = 40;
const quietStepsMost = 30;
// A button that turns into its opposite ignores clicks for this long after a click.
const switchRestMs = 800;
const restartNoticeMs = 120000;
const live = { headers: {}, present: null, asked: 0, trouble: "", lines: 0, steps: null, ends: new Map(), shown: "", shownSteps: null, marks: "", known: [], hurry: () => {},
  stepsRun: null, sending: new Set(), waiting: new Map(), answer: null, started: 0, restart: "", write: null, clicks: 0, isClicked: false, hasChosen: false, pace: { most: 0, goal: 0, since: 0 } };
const lists = {};
const buttons = [];

// The key leaves the address, so it is not in a screenshot. This tab keeps it for a reload.
function takeKey() {
  const [, key] = location.hash.match(/^#key=([\w-]+)$/) || [];
  try {
    if (key) {
      history.replaceState(null, "", "#");
      sessionStorage.setItem("key", key);
    }
    return key || sessionStorage.getItem("key");
  } catch {
    return key;
  }
}

/* -- buttons -- */

function goToNow() {
  play(true);
  go(lastStep(), true);
}

// What an answer such as "nothing to heal" or "killed n2" may describe.
function describeCluster() {
  const { faults, frozen, nodes = [] } = live.present ?? {};
  return JSON.stringify([faults, frozen, nodes.map(({ process }) => process === "starting" ? "up" : process)]);
}

// The first line of an error says what failed. The others describe the cluster at that time, so they are left out once it has changed.
function showAnswer(answer, { word = "", isOutdated = false } = {}) {
  const lines = (answer.error || answer.text).split(/\s*\n\s*/);
  const text = readable("", (isOutdated ? lines.slice(0, 1) : lines).join(" · ")) + (answer.running ? describeWait(word) : "");
  live.answer = { ...answer, word, cluster: describeCluster() };
  if ($("answer").textContent !== text) $("answer").textContent = text;
  $("answer").classList.toggle("bad", Boolean(answer.error) && !isOutdated);
}

function describeWait(word) {
  if (!word.startsWith("write")) return "...";
  if (!leaderOf(live.steps.world)) return " · The write is waiting for a leader.";
  return live.present.frozen ? " · The write is waiting for Thaw or Step." : "...";
}

// A command that runs may wait for something else by now. The answer of a finished one is removed when the cluster changes.
function renewAnswer() {
  const { answer } = live;
  if (answer?.running) showAnswer(answer, { word: answer.word });
  else if (answer && answer.cluster !== describeCluster()) clearAnswer();
}

// The news that ends a silence arrives together with the refusal of a click during it, which must stay.
function clearAnswer() {
  if (!live.answer?.isExpired) showAnswer({ text: "" });
}

// Returns whether the command has succeeded. A command acts on the present, so the page goes there first.
async function act(word, more = {}) {
  let answer = { error: "No response: is raftctl web still running?" };
  Object.assign(live, { restart: "", write: null, clicks: live.clicks + 1, isClicked: true, hasChosen: live.hasChosen || Boolean(more.node) });
  const { clicks } = live;
  const { started_ms: started, seen_ms: seen } = live.present;
  const clicked = ceil(seen + performance.now() - live.asked);
  goToNow();
  try {
    const body = JSON.stringify({ word, ...more, wait: false, started_ms: started, clicked_ms: clicked });
    const reply = await fetch("act", { method: "POST", headers: { ...live.headers, "Content-Type": "application/json" }, body });
    answer = { ...await reply.json(), isExpired: reply.status === 409 };
  } catch { /* The answer says so. */ }
  showAnswer(answer, { word });
  live.hurry();
  if (!answer.running) return !answer.error;

  answer = await new Promise((done) => live.waiting.set(answer.number, done));
  // The answer of a cluster that has been stopped since says nothing about the present one.
  if (live.present.runs && live.present.started_ms === started) showAnswer(answer, { isOutdated: live.clicks !== clicks });
  return !answer.error;
}

// For a command that must not run twice. A message that was dropped stays in the list until its command has ended.
async function actOnce({ detail }, word, more) {
  const command = JSON.stringify([word, more]);
  if (detail > 1 || live.sending.has(command)) return;
  live.sending.add(command);
  await act(word, more);
  live.sending.delete(command);
}

async function writeTo(node) {
  const done = act("write_to", { node });
  const write = live.write = { node, text: "waits" };
  write.text = await done ? "ok" : "not confirmed";
  drawMarks();
}

function askForSide(chosen) {
  const boxes = () => [...$("boxes").querySelectorAll("input")];
  $("boxes").replaceChildren();
  for (const { id: name } of live.present.nodes) {
    const label = add($("boxes"), "label");
    Object.assign(add(label, "input"), { type: "checkbox", value: name, checked: name === chosen });
    label.append(name);
  }
  const check = () => { $("sides").querySelector("button").disabled = new Set(boxes().map((box) => box.checked)).size < 2; };
  $("boxes").onchange = check;
  $("sides").querySelector("button").onclick = () => act("split", { node: boxes().filter((box) => box.checked).map((box) => box.value).join() });
  check();
  $("sides").showModal();
}

// Some timers send nothing. They are passed, so that a click has something to show.
async function stepOn() {
  const describe = () => live.steps.world.nodes.map(({ role, term }) => role + term).join();
  const before = describe();
  const isQuiet = () => live.present.frozen && describe() === before && live.present.nodes.every((node) => listWaiting(node).length === 0);
  const wasQuiet = isQuiet();
  for (let i = 0; i < quietStepsMost; i++) {
    const clicks = live.clicks + 1;
    if (!await act("next") || !wasQuiet || !isQuiet() || live.clicks !== clicks) return;
  }
}

// The next input of a quiet cluster is the leader's timer, which sends the heartbeats.
async function holdHeartbeats(node) {
  chooseNode(node);
  if (await act("freeze")) stepOn();
}

// The buttons for the present state, in their groups: [text, what a click does, whether it is possible, CSS class].
function describeButtons() {
  const { frozen, nodes, can_control: canControl, can_manage: canManage, can_freeze: canFreeze, can_write: canWrite } = live.present;
  const node = lists.node.value;
  const message = lists.message.value;
  const { process } = nodes.find((one) => one.id === node) || {};
  const isUp = process === "up";
  const isPaused = process === "paused";
  const isFrozen = frozen || nodes.some((one) => one.frozen);
  const { world } = live.steps;
  const leads = world.nodes.some((one) => one.name === node && one.role === "leader");
  const send = (word, more) => () => act(word, more);
  const sendOnce = (word, more) => (event) => actOnce(event, word, more);
  const toggle = (text, onclick, isPossible = true) => [text, onclick, isPossible, "switch"];
  // A client that gets no answer tries all nodes, which would fill the picture.
  const write = frozen && leaderOf(world) ? send("write_to", { node: leaderOf(world).name }) : send("write");
  if (!canControl) return [[["Write", write]], [], []];
  return [
    [canWrite && ["Write", write], canFreeze && (isFrozen ? toggle("Thaw", send("thaw")) : toggle("Freeze", send("freeze"))), canFreeze && ["Step", stepOn, isFrozen],
      ["Partition", () => askForSide(node), nodes.length > 1], ["Heal", sendOnce("heal")]],
    [isUp || isPaused ? toggle("Kill", send("kill", { node })) : toggle("Start", send("start", { node })),
      isPaused ? toggle("Resume", send("resume", { node })) : toggle("Pause", send("pause", { node }), isUp),
      canFreeze && ["Campaign", () => act("timeout", { node }), isUp && !leads && canManage], canWrite && ["Write to", () => writeTo(node), isUp],
      ["Isolate", sendOnce("isolate", { node }), nodes.length > 1]],
    [["Deliver", "deliver"], ["Drop", "drop"], ["Copy", "copy"]].map(([text, word]) => canFreeze && [text, sendOnce(word, { message }), message !== ""]),
  ].map((group) => group.filter(Boolean));
}

// A list that is open closes if its options are replaced, so equal ones stay.
function fillList(list, options, first) {
  const { value } = list;
  const describe = (all) => [...all].map((one) => one.value + one.text).join();
  if (describe(options) === describe(list.options)) return;
  list.replaceChildren(...options);
  list.value = options.some((one) => one.value === value) ? value : first ?? options[0]?.value;
}

// The second click of a pair would undo the first one. The button is not disabled meanwhile, because it would lose the focus.
function pressSwitch({ currentTarget: button, detail }, onclick) {
  if (detail > 1 || button.ariaDisabled === "true") return;
  button.ariaDisabled = "true";
  setTimeout(() => { button.ariaDisabled = "false"; }, switchRestMs);
  onclick();
}

function showButtons() {
  if (!key) return;
  const held = live.present.nodes.flatMap(listWaiting).filter((item) => item.name);
  const options = held.map(({ name, load, from, to }) => new Option(`${loadText(load)} from ${from} to ${to}`, name));
  fillList(lists.node, live.present.nodes.map(({ id }) => new Option(id)));
  // Until the user chooses a node or acts on one, it is the leader. So Kill hits the leader, and Start brings it back.
  const leader = leaderOf(live.steps.world)?.name;
  const isOffered = live.present.nodes.some(({ id }) => id === leader);
  if (isOffered && !live.hasChosen && lists.node.value !== leader) lists.node.value = leader;
  fillList(lists.message, held.length > 0 ? options : [new Option("no message is held", "")], held.find((item) => item.to === lists.node.value)?.name);
  lists.message.disabled = held.length === 0;
  lists.node.hidden = !live.present.can_control;
  lists.message.hidden = !live.present.can_control || !live.present.can_freeze;
  const takesClicks = ["", silent].includes(live.trouble); // The server may only be slow, and refuses a click that has expired.
  describeButtons().forEach((group, g) => group.forEach(([text, onclick, isPossible = true, style], b) => {
    const button = buttons[g][b] ??= add($("acts").children[g], "button", "", style);
    if (button.textContent !== text) button.textContent = text;
    Object.assign(button, { onclick: style === "switch" ? (event) => pressSwitch(event, onclick) : onclick, disabled: !isPossible || !takesClicks });
  }));
  describeButtons().forEach((group, g) => buttons[g].splice(group.length).forEach((button) => button.remove()));
}

// The picture also has the nodes that were removed.
function chooseNode(name) {
  if (!live.present.nodes.some(({ id }) => id === name)) return;
  lists.node.value = name;
  live.hasChosen = true;
}

function showChoice() {
  showButtons();
  drawMarks();
}

function addActions() {
  for (const name of ["", "Node", "Message"]) {
    const group = add($("acts"), "span");
    buttons.push([]);
    if (name) lists[name.toLowerCase()] = Object.assign(add(group, "select"), { ariaLabel: name, onchange: showChoice });
  }
  lists.node.oninput = () => chooseNode(lists.node.value);
  Object.assign(add($("acts"), "output", "Click a node or a held message to select it."), { id: "answer", tabIndex: 0 });
  $("acts").hidden = false;
  // The picture may be drawn anew before a click ends.
  $("stage").addEventListener("pointerdown", (event) => {
    const { m, rows } = look(now.film, now.at, now.width, now.height);
    const row = rows.find((i) => abs(event.clientY - $("stage").getBoundingClientRect().top - m.y(i)) < m.row / 2);
    if (row !== undefined) chooseNode(now.film.nodes[row]);
    showChoice();
  });
  $("marks").addEventListener("click", (event) => {
    const { message, beat } = event.target.closest("[data-message], [data-beat]").dataset;
    if (beat) holdHeartbeats(beat); else lists.message.value = message;
    showChoice();
  });
}

/* -- the picture -- */

function drawMarks() {
  const { film, at, width, height } = now;
  const isNow = at === lastStep() && !live.trouble;
  const text = marks(film, at, width, height, isNow ? live.present : null, { node: lists.node?.value, message: lists.message?.value ?? "", write: live.write });
  const messages = () => [...$("marks").querySelectorAll("[data-message]")];
  if (text === live.marks) return;
  const { known } = live;
  $("marks").innerHTML = live.marks = text;
  if (isNow) live.known = live.present.nodes.flatMap(listWaiting).map((item) => item.name);
  for (const one of messages().filter(({ dataset }) => !known.includes(dataset.message) && !calm.matches)) {
    one.animate({ transform: [`translateY(${one.dataset.way}px)`, "none"] }, { duration: 400, easing: "ease-out" });
  }
}

// While time stands still, the rings show the timers as the nodes have them.
function listTimers() {
  return live.present.nodes.flatMap(({ id, waits }) => {
    const n = live.steps.head.nodes.indexOf(id) + 1;
    const due = waits?.election_timer;
    return n > 0 && live.present.frozen && due ? [["timer", n, max(due - waits.now, 1) / 1000]] : [];
  });
}

const listSamples = () => live.present.logs.map((log) => ["sample", live.steps.head.nodes.indexOf(log.id) + 1, log]).filter(([, n]) => n > 0);

function showFilm(isNew) {
  const film = films[0] = Object.assign(makeFilm(live.steps, [...listTimers(), ...listSamples()]), { live: live.trouble || "live", isFrozen: live.present.runs && live.present.frozen,
    clusterMs: live.present.cluster_time_ms });
  const before = now.film;
  const { program, timing } = live.present;
  if (program) film.title += `: ${readable("", program)}`;
  film.about = `Timing: ${timing || "not known"}.`;
  film.longest = max(film.longest, 5); // The first writes do not move the logs.
  endFlights(film, live.present, live.ends);
  if (isNew) {
    $("wait").hidden = true;
    show(film, film.failure >= 0 ? film.failure : film.steps.length - 1);
    play(film.failure < 0);
    return;
  }
  const wasLast = now.goal === lastStep();
  now.film = film;
  $("slider").max = lastStep();
  listSteps(film, film.failure === before.failure ? before.steps.length : 0);
  showFailure(film);
  if (now.isPlaying && film.failure >= 0 && before.failure < 0) {
    jump(film.failure); // The page stays there until Now or Play.
  } else if (now.isPlaying && (live.present.frozen || live.trouble || isStarting(film) || stepsBehind() > behindMost)) {
    go(lastStep(), true);
  } else if (now.isPlaying && (wasLast || live.isClicked) && now.goal < lastStep()) {
    go(wasLast ? now.goal + 1 : before.steps.length);
    now.at = max(now.at, now.goal - 0.6); // Here the changes of a step begin.
  } else {
    tell();
  }
  live.isClicked &&= film.steps.length === before.steps.length;
  fit();
  wake();
}

// The player gives each step the time to read it. Here steps get less if many wait.
function keepUp() {
  const { pace } = live;
  const time = performance.now();
  const behind = now.isPlaying ? stepsBehind() : 0;
  if (behind === 0 || pace.most === 0 || pace.goal !== now.goal) pace.since = time;
  pace.most = behind > 0 ? max(pace.most, behind) : 0;
  const due = floor((time - pace.since) * pace.most / behindMs);
  if (due > 0) {
    go(now.goal + due);
    pace.since += due * behindMs / pace.most;
  }
  pace.goal = now.goal;
}

/* -- the server -- */

function takeLines([first, ...lines]) {
  const present = JSON.parse(first);
  if (present.run !== live.present?.run) {
    if (key && live.present) clearAnswer();
    Object.assign(live, { lines: 0, write: null, hasChosen: false });
  }
  if (present.runs && live.started && present.started_ms !== live.started) {
    live.restart = `A new run began at ${new Date(present.started_ms).toLocaleTimeString()}. The steps of the earlier run are no longer shown.`;
    setTimeout(() => { if (live.started === present.started_ms) live.restart = ""; }, restartNoticeMs);
  }
  if (present.runs) live.started = present.started_ms;
  live.present = present;
  live.lines += lines.length;
  for (const item of lines.map((line) => JSON.parse(line, readable))) {
    if (Array.isArray(item)) addEvent(live.steps, item); else Object.assign(live, { steps: newSteps(item), stepsRun: present.run, ends: new Map() });
  }
  for (const answer of (present.acts ?? []).filter((one) => !one.running)) {
    live.waiting.get(answer.number)?.(answer);
    live.waiting.delete(answer.number);
  }
}

// A new run has no step at first. Until it has one, the picture is that of the earlier run.
const hasPresentSteps = () => live.steps?.list.length > 0 && live.stepsRun === live.present.run;

// Returns what is wrong: a few words for the clock, a sentence, and how the request has failed, if it has.
async function ask() {
  const asked = performance.now();
  const silence = setTimeout(update, silenceMs, silent, "No response: is raftctl web suspended, or the network slow?");
  try {
    const reply = await fetch(`now?run=${live.present?.run ?? 0}&from=${live.lines}`, { headers: live.headers, signal: AbortSignal.timeout(60000) });
    if (reply.status === 403) return ["no access", `No access: ${(await reply.json()).error}.`, "refused"];
    if (!reply.ok) throw new Error(reply.statusText);
    takeLines((await reply.text()).split("\n").slice(0, -1).filter(Boolean)); // The last line may be cut.
    live.asked = asked;
    if (!live.present.runs && live.present.exists === false) return ["deleted", "The cluster was deleted. If you have started another one and it does not appear, run raftctl web again."];
    if (!live.present.runs && live.present.is_elsewhere) return ["not watched", "The cluster is not connected. To continue, run raftctl connect FILE."];
    if (!live.present.runs) return ["stopped", "The cluster is stopped. To continue, run raftctl up."];
    return now.film && !hasPresentSteps() ? ["earlier run", "Waiting for the first step of the new run..."] : ["", ""];
  } catch {
    return ["no connection", "No connection: is raftctl web still running?", "unanswered"];
  } finally {
    clearTimeout(silence);
  }
}

// The length is the figure of `raftctl timeline`.
function describeOutage({ is_ongoing: isOngoing, length, cause }) {
  if (!isOngoing) return `Last outage ${length}: ${cause}`;
  return live.trouble ? "Outage when last seen" : `Outage for ${length}: ${cause}`;
}

// These lines are about the present, whichever step is shown.
function showNews() {
  const { outage, network = [], faults = [] } = live.present ?? {};
  const texts = { outage: outage ? describeOutage(outage) : "", restart: live.trouble ? "" : live.restart,
    network: network.length > 0 ? `Network: ${network.join(" · ")}` : "",
    faults: live.trouble ? "Faults now: not known" : `Faults now: ${faults.join(" · ") || "none"}` };
  for (const [id, text] of Object.entries(texts)) {
    if ($(id).textContent !== readable("", text)) $(id).textContent = readable("", text);
  }
  $("outage").classList.toggle("bad", Boolean(outage?.is_ongoing) && !live.trouble);
  $("faults").classList.toggle("bad", faults.length > 0 && !live.trouble);
}

// The time goes on while a quiet cluster makes no step.
function showClock() {
  if (!now.film) return;
  Object.assign(now.film, { live: live.trouble || "live", presentMs: live.trouble ? 0 : live.present.length_ms });
  drawClock();
}

function update(trouble, sentence) {
  const isNew = live.steps !== live.shownSteps;
  const state = JSON.stringify([live.lines, trouble, live.present?.nodes]);
  if (key && trouble !== live.trouble) {
    if (trouble) showAnswer({ text: sentence }); else clearAnswer();
  }
  live.trouble = trouble;
  if (!trouble) renewAnswer();
  showNews();
  $("wait").textContent = sentence || "Waiting for the cluster...";
  $("player").classList.toggle("stopped", trouble !== "");
  if (hasPresentSteps()) {
    if (isNew || state !== live.shown) showFilm(isNew);
    Object.assign(live, { shown: state, shownSteps: live.steps });
    keepUp();
  }
  showClock();
  if (now.film) showChoice();
}

// A tab that nobody sees asks nothing.
async function watch() {
  let former = null; // how the last request has failed
  for (;;) {
    const hurried = new Promise((done) => { live.hurry = done; });
    let [trouble, sentence, failure] = await ask();
    // The server ends all answers when the cluster starts anew.
    if (failure === "unanswered" && failure !== former) [trouble, sentence, failure] = await ask();
    former = failure;
    update(trouble, sentence);
    const ms = pollMs[failure ? "failed" : key ? "commanding" : "watching"];
    await Promise.race([hurried, new Promise((done) => document.hidden || setTimeout(done, ms))]);
  }
}

const key = takeKey();
$("stage").insertAdjacentHTML("afterend", '<svg id="marks" aria-hidden="true"></svg>');
$("next").after(Object.assign(document.createElement("button"), { id: "now", textContent: "Now", title: "Key End", onclick: goToNow }));
$("clock").before(Object.assign(document.createElement("span"), { id: "outage" }));
$("light").insertAdjacentHTML("afterend", '<div id="conditions" tabindex="0"><p id="faults"></p><p id="network"></p></div>');
$("tell").prepend(Object.assign(document.createElement("p"), { id: "restart" }));
add($("verdict"), "span", "raftctl check prints the proof.", "dim");
$("tell").tabIndex = 0; // On a phone it scrolls.
$("legend").insertAdjacentHTML("beforeend", marksLegend());
new MutationObserver(drawMarks).observe($("stage"), { childList: true });
document.addEventListener("keydown", (event) => event.key === "End" && event.defaultPrevented && goToNow());
document.addEventListener("visibilitychange", () => live.hurry());
window.addEventListener("hashchange", () => location.hash.startsWith("#key=") && location.reload());
if (key) {
  live.headers.Authorization = `Bearer ${key}`;
  addActions();
}
watch();
