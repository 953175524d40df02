/* -- the report: who led when, and why -------------------------------------------------------------------------- */

const view = { from: 0, to: 1 }; // The part of the run that the lanes show, in ms.
let allFaults = []; // Network and disk faults, freezes, kills and pauses, in the order of time.
// The nodes of the clusters that an application needs follow its own, in the lanes and among the faults.
const listAllNodes = () => [...data.nodes ?? [], ...(data.needs ?? []).flatMap(({ name, nodes }) => nodes.map((node) => ({ ...node, id: `${name}/${node.id}` })))];
const listNeededFailures = () => (data.needs ?? []).flatMap(({ name, failures }) => failures.map(([ms, id, ...rest]) => [ms, `${name}/${id}`, ...rest]));
// The sections quote all steps. The player has repeated timeouts as one, unless they may be the proof of a failure.
const whole = films.find((one) => one.title === data.title);
const isSafe = !data.checks?.some((check) => check.state === "broken");
// Only a program fails by ending: raftctl's own nodes end on purpose after some faults of their disks.
const ended = whole?.failure < 0 && isSafe ? whole.steps.findIndex((one) => one.fact.isError && sourceOf(one.roles)) : -1;
if (ended >= 0) Object.assign(whole, { failure: ended, verdict: "ended" });
const played = whole?.failure < 0 && !data.simulated && whole.steps.length > 1 ? foldFilm(data.recordings[films.indexOf(whole)]) : whole;

function duration(ms) {
  if (ms < 10) return `${Number(ms.toFixed(2))} ms`;
  if (ms < 1000) return `${ms.toFixed(0)} ms`;
  if (ms < 120000) return `${Number((ms / 1000).toFixed(ms < 10000 ? 2 : 1))} s`;
  if (ms < 7200000) return `${(ms / 60000).toFixed(1)} min`;
  return `${(ms / 3600000).toFixed(1)} h`;
}

// Minutes and seconds: "2:05.000".
const clock = (ms) => `${floor(ms / 60000)}:${((ms % 60000) / 1000).toFixed(3).padStart(6, "0")}`;

const runTime = (ms) => ms < 60000 ? `${(ms / 1000).toFixed(3)} s` : clock(ms);

// A time of the run. The clock is added for a real one.
function moment(ms) {
  const text = runTime(ms);
  return data.begin ? `${text} (${new Date(Date.parse(data.begin) + ms).toISOString().slice(11, 23)} UTC)` : text;
}

const count = (number, word) => `${number} ${word}${number === 1 ? "" : "s"}`;
const spanEnd = (node, i) => i + 1 < node.spans.length ? node.spans[i + 1][0] : data.length_ms;

// Shows the first items of a list, and a button for the others.
function showMost(parent, list, most, showOne) {
  list.slice(0, most).forEach(showOne);
  if (list.length <= most) return;
  const more = add(parent, "button", `Show ${list.length - most} more`, "more");
  more.onclick = () => { more.remove(); list.slice(most).forEach(showOne); };
}

/* -- summary */

// All spans of all nodes, by their beginning.
const listSpans = () => data.nodes.flatMap((node) => node.spans.map(([from, role, term, state], i) =>
  ({ id: node.id, role, term, state, from, to: spanEnd(node, i) }))).sort((a, b) => a.from - b.from);

const overlap = (one, other) => max(0, min(one.to, other.to) - max(one.from, other.from));
const sumTime = (spans) => spans.reduce((sum, span) => sum + span.to - span.from, 0);
const ofTerm = (span) => span.term > 0 ? ` term ${span.term}` : "";

// All steps, at the times of this report. Of a long run the first ones are left out.
function listStepsOfRun() {
  return whole?.steps.map((step, i) => ({ ...step, ...step.fact, film: whole, i, ms: step.ms + (whole.zero_us - data.zero_us) / 1000 })) ?? [];
}

const listMembers = (step) => data.nodes.filter(({ id }) => !step || isMember(worldAt(step.film, step.i), step.film.nodes.indexOf(id)));
const splitLines = (text) => text.replaceAll("\\u{a}", "\n");

// The times in a proof count from its zero_us, and all other times from that of the page.
const describeProof = ({ text, zero_us: zero }) => splitLines(text) +
  (zero > 0 ? `\nThese times count from ${((zero - data.zero_us) / 1e6).toFixed(3)} s on this page.` : "");

function showVerdict(parent, check) {
  add(parent, "p", `${verdictOf(films.at(-1))[0]}: ${ofNeed(check)}${check.name}: ${describeProof(check)}`, "bad");
  if (check.rule) add(parent, "p", `The rule: ${check.rule}.`);
  for (const message of check.messages || []) add(parent, "pre", message);
  const title = check.cause_is_proved ? "Cause" : "Usual causes";
  if (check.causes) add(parent, "p", `${title}:\n${splitLines(check.causes)}`);
  $("proof").hidden &&= !check.causes;
  $("proof").onclick = () => $("overview").scrollIntoView();
  if (now.film?.failure >= 0) return;
  // The steps that are left begin after it.
  $("verdict").hidden = false;
  $("failure").textContent = "Not safe: a rule was broken before these steps";
  $("failure").onclick = $("proof").onclick;
}

const isUntested = (check) => check.state === "held" && check.compared === 0;
const ofNeed = (check) => check.need ? `${check.need}: ` : "";
const nameCheck = (check) => ofNeed(check) + check.name.replace(/[_-]/g, " ");

// No check has failed. Says which of them have seen too little to pass.
function showSafety(parent) {
  const all = data.checks.length;
  const unknown = data.checks.filter((check) => check.state === "unknown");
  const unchecked = data.checks.filter((check) => check.state === "not_checked");
  const untested = data.checks.filter(isUntested);
  const held = all - unknown.length - unchecked.length - untested.length;
  const hasPassed = !data.test && data.verdict?.passed !== false;
  const isGood = hasPassed && held > 0 && unknown.length + unchecked.length === 0;
  // The rules of Raft say nothing about an application itself.
  if (data.needs) add(parent, "p", `${data.overlaps?.some((one) => one.proved) ? "Two instances led at once. " : ""}No violations found. ${held} of ${all} invariants of ${data.needs.map((need) => need.name).join(" and ")} were checked.`, "figure");
  else add(parent, "p", hasPassed && held === all ? `Safe: all ${all} invariants were checked, and no violations were found.` : `No violations found. ${held} of ${all} invariants were checked.`, isGood ? "good" : "figure");
  if (unknown.length > 0) add($("coverage"), "p", `${unknown.length} of ${all} are unknown: events were overwritten, or a node was edited by hand.`);
  if (untested.length > 0) add($("coverage"), "p", `This run provided too little evidence to check ${untested.length > 1 ? "these rules" : "this rule"}: ${untested.map((check) => check.demands ? ofNeed(check) + check.demands : nameCheck(check)).join("; ")}.`);
}

function showSummary() {
  const parent = $("summary");
  const failed = data.checks.filter((check) => check.state === "broken");
  const members = listMembers(listStepsOfRun().at(-1)).length;
  if (films.length === 0) document.title = data.title;
  $("run-title").textContent = [data.title, data.program].filter(Boolean).join(": ");
  $("run-about").textContent = [data.simulated ? "simulated cluster" : `${data.watched ? "connected cluster" : "real processes on one machine"} · ${data.begin.slice(0, 19).replace("T", " ")} UTC`,
    count(data.nodes.length, "node") + (members < data.nodes.length ? `, ${data.new_voters ? `${members} with a vote` : count(members, "member")} at the end` : ""),
    duration(data.length_ms), `raftctl ${data.version}`].join(" · ");
  if (ended >= 0) add(parent, "p", whole.steps[ended].why, "bad");
  // A failed check has more to say than its line in the verdict, and a test shows the verdict at the top.
  const problems = failed.length > 0 || data.test ? [] : [...new Set(data.verdict?.problems)];
  showMost(parent, problems, 3, (text) => add(parent, "p", `Not passed: ${splitLines(text)}`, "bad"));
  if (data.verdict?.is_incomplete) add(parent, "p", "This run has no verdict, because its record of crashes and checks is missing or incomplete.");
  if (failed.length > 0) failed.forEach((check) => showVerdict(parent, check));
  else if (data.checks.length > 0) showSafety(parent);
  add(parent, "p", data.incidents.headline, "figure");
  showMost(parent, data.overlaps ?? [], 3, (one) =>
    add(parent, "p", `${one.proved ? "Overlap" : "Possible overlap"} at ${runTime(max(one.begin_ms, 0))}: ${one.text}.`, one.proved ? "bad" : ""));
  add(parent, "p", `Timing: ${data.timing || "unknown"}.`);

  for (const gap of data.gaps ?? []) add($("sources"), "p", gap.text);
  const source = sourceOf(listStepsOfRun().flatMap((step) => step.roles ?? []));
  if (source) add($("sources"), "p", data.needs ? `Roles and their times in this report come from the ${source}.`
    : `Roles, votes, logs and their times in this report are inferred from the ${source}. Indexes count from 1.`, "dim");
}

// The figures of a run hold only for its network and its faults.
function showConditions() {
  const most = 3;
  const groups = [...Map.groupBy(allFaults, (fault) => fault.text)];
  const faults = groups.map(([text, equal]) => equal.length > 1 ? `${text} (${equal.length} times)` : text);
  const more = groups.length > most ? [`${groups.slice(most).flatMap(([, equal]) => equal).length} more`] : [];
  if (data.network?.length > 0) add($("conditions"), "p", `Network: ${data.network.join(" · ")}`);
  if (faults.length > 0) add($("conditions"), "p", `Faults: ${[...faults.slice(0, most), ...more].join(" · ")}`);
}

/* -- lanes: a row for each node */

// The outages of the cluster, and of each cluster that it needs.
const outageLanes = [{ label: "outage", ...data }, ...(data.needs ?? []).map((need) => ({ label: `${need.name} outage`, ...need }))]
  .map(({ label, incidents }) => ({ label, rows: incidents?.rows.filter((one) => one.has_outage) ?? [] })).filter(({ rows }) => rows.length > 0);
const laneLeft = max(56, ...listAllNodes().map((node) => 10 * node.id.length + 6), ...outageLanes.map(({ label }) => 8 * label.length + 6));
const paperWidth = 700; // of the text on A4, in CSS pixels
let isPrinting = false;
const laneWidth = () => isPrinting ? paperWidth : max(300, $("lanes").clientWidth);
const xOf = (ms) => laneLeft + (ms - view.from) / (view.to - view.from) * (laneWidth() - laneLeft - 10);

// The time between two marks: at most 9 of them, at round times.
function markEvery() {
  const span = view.to - view.from;
  const step = 10 ** floor(log10(span / 4));
  const minute = 60000;
  const steps = span < 2 * minute ? [1, 2, 5, 10].map((n) => n * step) : [0.25, 0.5, 1, 2, 5, 10, 20, 30, 60, 120, 240, 480, 1440].map((n) => n * minute);
  return steps.find((n) => span / n <= min(9, laneWidth() / 90)) || span / 4;
}

function markText(ms, every) {
  if (every >= 3600000) return `${Number((ms / 3600000).toFixed(2))} h`;
  if (every >= 60000) return `${ms / 60000} min`;
  if (ms >= 60000) return clock(ms).replace(/\.?0+$/, "");
  return ms < 1000 ? `${Number(ms.toFixed(3))} ms` : `${Number((ms / 1000).toFixed(6))} s`;
}

function drawSpan(node, i, y) {
  const [begin, role, term] = node.spans[i];
  const end = spanEnd(node, i);
  const high = { leader: 24, candidate: 12, follower: 3 }[role];
  if (!high && role !== "unknown" || end < view.from || begin > view.to) return "";
  const x = xOf(max(begin, view.from));
  const width = xOf(min(end, view.to)) - x;
  if (!high) return `<path d="M${x} ${y}h${width}" stroke="currentColor" stroke-width="1" stroke-dasharray="2 4"><title>not known, ${duration(end - begin)}</title></path>`;
  const text = term > 0 ? `${role}, term ${term}` : role;
  return bar(x, y - high / 2, max(width, role === "follower" ? 0 : 1.5), high, `fill="${colour(term)}"`, `<title>${text}, ${duration(end - begin)}</title>`) +
    (role === "leader" && term > 0 && width > 12 + 10 * `${term}`.length ? words(x + 6, y + 5, width > 90 ? `term ${term}` : term, 14, 'font-weight="600" fill="var(--on)"') : "");
}

function drawLanes() {
  const belowCommands = data.commands.length > 0 ? 46 : 24;
  const belowFaults = belowCommands + (allFaults.length > 0 ? 22 : 0);
  const top = belowFaults + 22 * outageLanes.length;
  const commits = listCommits();
  const bottom = top + listAllNodes().length * 30 + 6;
  const height = bottom + (commits.length > 1 ? commitsHeight : 0);
  const every = markEvery();
  let out = "";
  for (let ms = ceil(view.from / every) * every; ms <= view.to; ms += every) {
    const text = markText(ms, every);
    out += path(`M${xOf(ms)} 20V${bottom}`, "var(--line)");
    if (xOf(ms) + 8 * text.length < laneWidth()) out += words(xOf(ms) + 3, 14, text, 13, soft);
  }
  if (data.commands.length > 0) out += drawCommands(25);
  if (allFaults.length > 0) out += drawFaults(allFaults, belowCommands + 1);
  out += outageLanes.map((lane, i) => drawOutages(lane, belowFaults + 1 + 22 * i)).join("");
  listAllNodes().forEach((node, row) => {
    const y = top + row * 30 + 15;
    out += words(0, y + 5, node.id, 15, 'font-weight="600"', laneLeft - 6) + node.spans.map((span, i) => drawSpan(node, i, y)).join("");
  });
  out += drawFrozen(20, bottom);
  if (commits.length > 1) out += drawCommits(commits, bottom);
  $("all").hidden = view.to - view.from >= data.length_ms;
  $("lanes").setAttribute("viewBox", `0 0 ${laneWidth()} ${height}`);
  $("lanes").innerHTML = out;
}

function zoom(from, to) {
  const width = clamp(to - from, max(data.length_ms / 1e6, 0.01), data.length_ms);
  view.from = clamp(from, 0, data.length_ms - width);
  view.to = view.from + width;
  drawLanes();
}

function listenToZoom() {
  $("lanes").onclick = ({ offsetX }) => {
    const width = view.to - view.from;
    const at = view.from + width * (offsetX - laneLeft) / (laneWidth() - laneLeft - 10);
    zoom(at - width / 8, at + width / 8);
  };
  $("all").onclick = () => zoom(0, data.length_ms);
  new ResizeObserver(drawLanes).observe($("overview"));
}

function addShowButton(parent, { from, to }, step) {
  const margin = max((to - from) / 2, 1);
  add(parent, "button", "Zoom in").onclick = () => { zoom(from - margin, to + margin); $("lanes").scrollIntoView({ block: "center" }); };
  if (!step) return;
  add(parent, "button", "Replay").onclick = () => {
    const own = whole.steps[step.i];
    const same = played.steps.findIndex((one) => one.ms === own.ms && ["kind", "node", "term"].every((key) => one.fact[key] === own.fact[key]));
    const i = played === whole ? step.i : same >= 0 ? same : played.steps.findLastIndex((one) => one.ms <= own.ms);
    show(played, i);
    play(true);
    Object.assign(now, { at: max(i - 1, 0), rest: 0 });
    $("player").scrollIntoView();
  };
}

/* -- why there was no leader: the faults and the steps of a period */

const quote = (step) => `${step.say} ${step.why}`.trim();

function describeGap(gap, spans, steps) {
  const faults = allFaults.map(({ text, begin_ms: from, end_ms: to = from }) => ({ text, from, to: to ?? gap.to }))
    .filter((fault) => overlap(fault, gap) > 0).sort((a, b) => overlap(b, gap) - overlap(a, gap)).map((fault) => fault.text);
  // A step is true of its own time only, so none from outside is quoted.
  const inside = steps.filter((step) => step.ms > gap.from - 0.01 && step.ms < gap.to);
  const quoted = ["network", "leave", "ask", "split"].map((kind) => inside.find((step) => step.kind === kind)).filter(Boolean);
  const next = spans.findLast((span) => span.state === "leader" && span.from > gap.from && span.from < gap.to + 0.01);
  return [faults.length > 0 && `Active faults: ${faults.slice(0, 3).join("; ")}${faults.length > 3 ? `; ${faults.length - 3} more` : ""}.`,
    ...quoted.sort((a, b) => a.i - b.i).map((step) => step.kind === "ask" ? step.say : quote(step)),
    next && `Then ${next.id} led${ofTerm(next)}.`].filter(Boolean).join(" ");
}

function showLeaderless(spans, steps) {
  const parent = $("leaderless");
  if (data.watched) {
    add(parent, "p", data.incidents.caveat);
    return;
  }
  if (data.other_voters) add(parent, "p", "Some voters could not be matched to a node. One of them may have been the leader.");

  const gaps = data.leaderless.map((one) =>
    ({ from: one.begin_ms, to: one.end_ms, title: `Outage of ${one.outage} at ${runTime(one.begin_ms)} (${one.reasons.join("; ")}).` }));
  // The start of a run is not an outage, but its first election may have failed.
  const first = spans.find((span) => span.state === "leader");
  if (!first) gaps.push({ from: 0, to: data.length_ms, title: "No leader was seen in this run." });
  else if (first.from > 0) gaps.push({ from: 0, to: first.from, title: "Before the first leader was seen:" });

  if (gaps.length === 0) add(parent, "p", "No period without a leader was recorded.");
  showMost(parent, gaps, 5, (gap) => {
    const line = add(parent, "p");
    add(line, "b", gap.title);
    line.append(` ${describeGap(gap, spans, steps)} `);
    addShowButton(line, gap, findFirstStep(steps, gap));
  });
}

/* -- elections */

function answerText(vote, candidate) {
  if (vote.voter === candidate.node) return "✓ itself";
  if (vote.answer === "no") return vote.why ? `✗ no: ${vote.why}` : "✗ no";
  return { yes: "✓ yes", lost: "✓ yes, but possibly not counted", silent: "– no response seen" }[vote.answer];
}

function showVotes(parent, candidates, key) {
  const asked = candidates.filter((candidate) => candidate[key]);
  if (asked.length === 0) return;
  // The members may change within a term, so each candidate has its own voters.
  const voters = [...new Set(asked.flatMap((candidate) => candidate[key].map((vote) => vote.voter)))].sort((a, b) => a.slice(1) - b.slice(1));
  const head = [["th", key === "votes" ? "Votes for" : "Would vote for (last pre-vote)"], ...voters.map((voter) => ["th", voter])];
  const colours = { yes: "good", no: "bad" };
  fillTable(parent, [head, ...asked.map((candidate) => [["th", candidate.node],
    ...voters.map((voter) => candidate[key].find((vote) => vote.voter === voter))
      .map((vote) => ["td", vote ? answerText(vote, candidate) : "", colours[vote?.answer] || "dim"])])]);
}

function showCandidate(parent, candidate) {
  const line = add(parent, "p");
  const tries = candidate.tries > 1 ? ` It asked for pre-votes ${candidate.tries} times.` : "";
  add(line, "b", `${candidate.node} `);
  line.append(`asked for ${candidate.tries > 0 ? "pre-" : ""}votes${candidate.why ? ` because ${candidate.why}` : ""}.${tries} `);
  if (candidate.elected && candidate.until_ms !== null) line.append(`It was the leader for ${duration(candidate.until_ms - candidate.end_ms)}. `);
  if (candidate.ending) line.append(`End of its ${candidate.elected ? "leadership" : "candidacy"}: ${candidate.ending}.`);
}

// spans: those of the candidates and leaders of this term. The pre-vote before it belongs to it.
function showElection({ term, election, own: spans }, steps, isOpen) {
  const candidates = election?.candidates ?? [];
  const from = min(...spans.map((span) => span.from), ...candidates.map((one) => one.begin_ms));
  const leaders = spans.filter((span) => span.role === "leader");
  const names = (list) => [...new Set(list.map((span) => span.id))].join(" and ");
  const own = steps.filter((step) => step.term === term && ["ask", "answer", "split", "won", "role", "leave", "broken"].includes(step.kind));
  const details = add($("elections"), "details");
  const head = add(details, "summary");
  add(head, "b", leaders.length > 0 ? `${names(leaders)} led term ${term}` : election?.title ?? `No leader of term ${term} was seen`);
  const isEarlier = !election && leaders.length > 0 && leaders.every((span) => span.state === "stale_leader");
  add(head, "span", isEarlier ? ` · seen only as a stale leader, from ${moment(leaders[0].from)} on` : ` · ${moment(leaders[0]?.from ?? from)}${leaders.length > 0 ? ` · for ${duration(sumTime(leaders.filter((span) => span.state === "leader")))}` : ""}`, "dim");
  add(details, "p", election?.text ?? "The votes were not recorded.");
  showVotes(details, candidates, "votes");
  for (const candidate of candidates) showCandidate(details, candidate);
  showVotes(details, candidates, "pre_votes");
  for (const step of own.filter((one) => !election || ["split", "broken"].includes(one.kind))) {
    const line = add(details, "p", `${step.say} `);
    add(line, "span", step.why, "dim");
  }
  addShowButton(details, { from, to: leaders[0]?.from ?? max(...spans.map((span) => span.to), ...candidates.map((one) => one.end_ms ?? data.length_ms)) }, own[0]);
  details.open = isOpen;
}

// A cluster may be restored, and then has its terms again: each part has its own.
function showElections(spans, steps) {
  const partOf = (ms) => data.anew_ms.filter((begin) => begin <= ms).length;
  const terms = new Map(data.elections.map((election) => {
    const part = partOf(election.candidates[0].begin_ms);
    return [`${part} ${election.term}`, { part, term: election.term, election, own: [] }];
  }));
  for (const span of spans.filter((one) => one.term > 0 && (one.role === "leader" || one.state === "candidate"))) {
    const part = partOf(span.from);
    const key = `${part} ${span.term}`;
    if (part > 0 && span.state === "stale_leader" && !terms.has(key)) continue; // It led in the part before.
    terms.set(key, { ...terms.get(key), part, term: span.term, own: [...terms.get(key)?.own ?? [], span] });
  }
  const list = [...terms.values()].sort((a, b) => a.part - b.part || a.term - b.term);
  if (list.length === 0) add($("elections"), "p", "No election with a known term was recorded.");
  showMost($("elections"), list, 12, (one) =>
    showElection(one, steps.filter((step) => partOf(step.ms) === one.part), list.indexOf(one) < 2));
}

/* -- charts */

function nice(value) {
  const step = 10 ** floor(log10(value || 1));
  return [1, 2, 5, 10].map((n) => n * step).find((n) => n >= value);
}

// lines: [{points: [[ms, value]], name}]. The last one is drawn thick.
function chart(title, unit, lines) {
  const [width, height, bottom, side] = [480, 190, 170, 60];
  const points = lines.flatMap((line) => line.points);
  const section = add($("charts"), "section");
  const begin = points.reduce((a, point) => min(a, point[0]), Infinity);
  const end = points.reduce((a, point) => max(a, point[0]), begin + 0.001);
  const most = nice(points.reduce((a, point) => max(a, point[1]), 0));
  const x = (ms) => side + (ms - begin) / (end - begin) * (width - side - 12);
  const y = (value) => bottom - value / most * (bottom - 14);
  let out = [0, 0.5, 1].map((share) => path(`M${side} ${y(share * most)}H${width - 12}`, "var(--line)") +
    words(side - 6, y(share * most) + 4, Number((share * most).toPrecision(3)), 13, `text-anchor="end" ${soft}`)).join("");
  out += words(side, height - 4, duration(begin), 13, soft) + words(width - 12, height - 4, `${duration(end)}  (${unit})`, 13, `text-anchor="end" ${soft}`);
  lines.forEach((line, n) => {
    const places = line.points.map((point, i) => `${i === 0 || line.gaps?.has(i) ? "M" : "L"}${x(point[0]).toFixed(1)} ${y(point[1]).toFixed(1)}`);
    const isMain = n === lines.length - 1;
    out += `<g>${path(places.join(""), `var(--${isMain ? "ink" : "t3"})`, isMain ? 2.5 : 1.2)}<title>${escaped(line.name || title)}</title></g>`;
  });
  add(section, "h2", title);
  add(section, "div").innerHTML = `<svg viewBox="0 0 ${width} ${height}" role="img" aria-label="${escaped(title)}">${out}</svg>`;
  return section;
}

// Counts each entry when the recording first shows it as committed.
function showTerms(parent, samples) {
  const world = newWorld(whole?.nodes ?? []);
  const terms = new Map();
  let reached = 0;
  for (const step of whole?.steps ?? []) {
    for (const { log, begin, commit } of change(world, step.changes).nodes) {
      const entries = log.slice(max(0, reached - begin), max(0, commit - begin));
      for (const { term } of entries.filter((entry) => entry.term > 0)) terms.set(term, (terms.get(term) ?? 0) + 1);
      if (entries.length > 0) reached = max(reached, begin) + entries.length;
    }
  }
  const rest = max(reached, ...samples.map((sample) => sample.commit)) - [...terms.values()].reduce((sum, entries) => sum + entries, 0);
  const rows = rest > 0 ? [...[...terms].map(([term, entries]) => [term, `at least ${entries}`]), ["not recorded", rest]] : [...terms];
  const details = add(parent, "details");
  add(details, "summary", "Committed entries by term");
  fillTable(details, [[["th", "Term"], ["th", "Entries"]], ...rows.map((row) => row.map((text) => ["td", text]))]);
}

function showCharts() {
  const samples = data.samples.filter((sample) => sample.commit !== null);
  if (samples.length < 3) {
    const section = add($("charts"), "section");
    add(section, "h2", "Log growth and latency");
    add(section, "p", data.samples.length >= 3 ? "The commit index is not known." : "To record these charts, let the report watch the cluster: raftctl report --for 30s FILE.html");
    return;
  }
  const logs = data.nodes.map((node, i) => ({ name: node.id, points: samples.filter((sample) => sample.last[i] !== null).map((sample) => [sample.ms, sample.last[i]]) }));
  logs.push({ name: "committed", points: samples.map((sample) => [sample.ms, sample.commit]) });
  showTerms(chart("Log growth", "last entry of each node; thick: committed", logs.filter((line) => line.points.length > 0)), samples);
  const trips = [];
  const gaps = new Set(); // Without a leader there is nothing to measure.
  for (const sample of samples) {
    if (sample.rtt_ms > 0) trips.push([sample.ms, sample.rtt_ms]); else gaps.add(trips.length);
  }
  if (trips.length > 1) chart("Latency", "median round trip to the followers, in ms", [{ points: trips, gaps }]);
}

/* -- faults and checks */

// Each freeze of the cluster or of single nodes, as far as the steps show it. A node's own freeze lasts through that of the cluster.
function listFreezes(steps) {
  const roles = [];
  let frozen = [0, []];
  const changes = steps.flatMap(({ changes: own, film, i, ms }) => own.filter((one) => ["frozen", "node"].includes(one.kind)).map(({ ms: at, kind, rest }) => {
    if (kind === "frozen") frozen = rest;
    else roles[rest[0]] = rest[1];
    return { ms: at + ms - film.steps[i].ms, isAll: frozen[0], names: (frozen[1] ?? []).filter((n) => roles[n] !== "down").map((n) => film.nodes[n - 1]) };
  }));
  const freezes = [];
  // One command changes the nodes one after the other, at the same time.
  for (const { ms, isAll, names } of changes.filter((one, i) => one.ms !== changes[i + 1]?.ms)) {
    const open = freezes.filter((one) => one.end === null);
    for (const one of open) if (!isAll && !names.includes(one.who)) one.end = ms;
    for (const who of isAll ? ["all nodes"] : names) if (!open.some((one) => one.who === who)) freezes.push({ who, begin: ms, end: null });
  }
  return freezes.map(({ who, begin, end }) => ({ text: `${who}: frozen`, begin_ms: begin, end_ms: end }));
}

// A pause or the end of a process lasts until the node has another role in the lanes.
function describeFailure([ms, id, , text]) {
  const spans = listAllNodes().find((node) => node.id === id)?.spans ?? [];
  const [, role] = spans.find(([begin]) => begin === ms) ?? [];
  const end = spans.find((span) => span[0] > ms && span[1] !== role)?.[0] ?? null;
  return { text: `${id}: ${text}`, begin_ms: ms, end_ms: ["down", "paused"].includes(role) ? end : undefined };
}

function showFaults() {
  const parent = $("faults");
  const rows = allFaults
    .map(({ text, begin_ms: from, end_ms: to, is_breakpoint: isHit }) => [from, to === undefined ? "" : to === null ? "until the end" : to === from ? (isHit ? "hit at this moment" : "ended immediately") : `for ${duration(to - from)}`, text]);
  if (rows.length === 0) {
    add(parent, "p", "No faults were recorded.");
    return;
  }
  const details = add(parent, "details");
  details.open = rows.length <= 12;
  add(details, "summary", count(rows.length, "fault"));
  fillTable(details, rows.map(([ms, ...texts]) => [["td", moment(ms)], ...texts.map((text) => ["td", text])]));
}

function showChecks() {
  const states = { held: "✓ passed", broken: "✗ violated", unknown: "? unknown", not_checked: "- not checked" };
  for (const check of data.checks) {
    const line = add($("checks"), "p");
    if (isUntested(check)) add(line, "span", "- not tested");
    else add(line, "span", states[check.state], { held: "good", not_checked: "" }[check.state] ?? "bad");
    add(line, "b", ` ${nameCheck(check)} `);
    line.append(check.text ? describeProof(check) : splitLines(check.meaning || ""));
  }
}

function showSituations() {
  const words = { ok: "✓ ok", failed: "✗ failed", inconclusive: "? inconclusive", not_tried: "- not tried" };
  const rows = data.situations ?? [];
  const failed = rows.filter((row) => row.result === "failed");
  $("situations").hidden = rows.length === 0;
  for (const row of rows) {
    const line = add($("situations"), "p");
    add(line, "span", words[row.result], { ok: "good", failed: "bad" }[row.result]);
    add(line, "b", ` ${row.title} `);
    line.append([row.ms !== null && duration(row.ms), row.text].filter(Boolean).join(", "));
    if (row.advice) line.append(` (${row.advice})`);
    if (row.commands.length > 0) add($("situations"), "pre", row.commands.join("\n"));
  }
  if (failed.length > 0) add($("summary"), "p", `Failed in chaos: ${failed.map((row) => row.title).join("; ")}.`, "bad");
}

// Paper cannot be clicked: everything is shown.
function openAll() {
  document.querySelectorAll(".more").forEach((more) => more.click());
  document.querySelectorAll("details").forEach((details) => { details.open = true; });
}

if (played !== whole || ended >= 0) {
  films[films.indexOf(whole)] = played;
  openPlace();
}

if (data.nodes) {
  data.length_ms = max(data.length_ms, 0.001);
  $("overview").hidden = $("report").hidden = false;
  // A run that has failed opens at its failure, and any other with its summary.
  $("player")[films.some((one) => one.failure >= 0) ? "after" : "before"]($("overview"));
  $("to-steps").hidden = films.length === 0;
  $("to-steps").onclick = () => { $("player").scrollIntoView(); $("next").focus({ preventScroll: true }); };
  $("to-details").onclick = () => $("report").scrollIntoView();
  const [spans, steps] = [listSpans(), listStepsOfRun()];
  allFaults = [...data.faults, ...listFreezes(steps), ...[...data.failures, ...listNeededFailures()].map(describeFailure)].sort((a, b) => a.begin_ms - b.begin_ms);
  if (data.test) showTest(steps);
  showSummary();
  showConditions();
  showCommands();
  showIncidents(steps);
  showLeaderless(spans, steps);
  if (data.needs) {
    $("to-details").textContent = "Faults, checks";
  } else {
    showElections(spans, steps);
    showCharts();
  }
  showFaults();
  showChecks();
  showSituations();
  listenToZoom();
  zoom(0, data.length_ms);
  if (/^#\d+\.\d+$/.test(location.hash)) $("player").scrollIntoView();
  window.addEventListener("beforeprint", openAll);
  for (const [type, state] of [["beforeprint", true], ["afterprint", false]]) {
    window.addEventListener(type, () => { isPrinting = state; drawLanes(); });
  }
  $("report").after($("frames")); // On paper, the checks come before the storyboard.
}
