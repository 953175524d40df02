/* -- the failed test at the top of its report. verdict/failure.h describes data.test ------------------------------- */
/* global $, add, addShowButton, clamp, data, moment, showMost, splitLines */

/** @typedef {{line: string, count: number, begin_us: number, end_us?: number, exit?: number, remarks?: string}} TestCommand */
/** @typedef {{title: string, reason: string, output: string, end_us: number}} TestFailure */
/** @typedef {{ms: number, fact: {kind: string}}} RunStep */

/** Converts a time of the wall clock to one since the start of the run, which it may precede. @param {number} us @returns {number} */
const placeInRun = (us) => (us - data.zero_us) / 1000;

/** Returns the commands of the test in the form of data.commands. @returns {object[]} */
const listTestCommands = () => data.test.commands.map((/** @type {TestCommand} */ one) => ({
  begin_ms: placeInRun(one.begin_us), text: one.line + (one.count > 1 ? ` (${one.count} times)` : ""), exit: one.exit, remarks: one.remarks }));

/** @param {HTMLElement} parent @param {string} label @param {number} from @param {number} to @param {RunStep[]} steps @returns {void} */
function showMoment(parent, label, from, to, steps) {
  const line = add(parent, "p", `${label} ${moment(to)} `, "dim");
  const end = clamp(to, 0, data.length_ms);
  addShowButton(line, { from: Math.min(from, end - 1000), to: end }, steps.filter((step) => step.ms <= end).at(-1));
}

/** @param {HTMLElement} parent @param {TestFailure} one @param {RunStep[]} steps @returns {void} */
function showTestFailure(parent, one, steps) {
  add(parent, "h2", data.test.title.endsWith(one.title) ? "What failed" : `What failed in ${one.title}`);
  add(parent, "pre", splitLines(one.reason ?? ""), "bad");
  showMoment(parent, "The test ended at", Infinity, placeInRun(one.end_us), steps);
  if (!one.output) return;

  const details = add(parent, "details");
  add(details, "summary", "The output of the test");
  add(details, "pre", splitLines(one.output));
}

/** @param {HTMLElement} parent @param {RunStep[]} steps @returns {void} */
function showTestVerdict(parent, steps) {
  const { has_problem: hasProblem, verdict, evidence } = data.test;
  add(parent, "h2", hasProblem ? "What raftctl found" : "raftctl found no problem of its own");
  if (verdict) add(parent, "pre", splitLines(verdict), hasProblem ? "bad" : "");

  const crashed = Math.min(...[data, ...data.needs ?? []].map((cluster) => cluster.crashed_ms ?? Infinity));
  const broken = steps.find((step) => step.fact.kind === "broken");
  if (crashed < Infinity) showMoment(parent, "The first crash was at", crashed, crashed, steps);
  if (broken) showMoment(parent, "The first violation was at", broken.ms, broken.ms, steps);

  for (const name of evidence) {
    add(add(parent, "p", "The evidence of chaos, with any lost writes: "), "a", name).href = `../${encodeURIComponent(name)}`;
  }
}

/** A test may expect a command to fail, so these are only listed. @param {HTMLElement} parent @param {RunStep[]} steps @returns {void} */
function showFailedCommands(parent, steps) {
  /** @type {TestCommand[]} */
  const failed = data.test.commands.filter((/** @type {TestCommand} */ one) => one.exit > 0);
  if (failed.length > 0) add(parent, "h2", "Commands that failed, the last one first");

  showMost(parent, failed.sort((a, b) => b.end_us - a.end_us), 2, (/** @type {TestCommand} */ one) => {
    add(add(parent, "p"), "code", one.line).after(` exited with ${one.exit}.`);
    if (one.remarks) add(parent, "pre", splitLines(one.remarks));
    showMoment(parent, "It ended at", placeInRun(one.begin_us), placeInRun(one.end_us), steps);
  });
}

/** @param {RunStep[]} steps @returns {void} */
function showTest(steps) {
  const parent = $("test");
  parent.hidden = false;
  document.body.prepend(parent);
  document.title = add(parent, "h1", `FAILED: ${data.test.title}`, "bad").textContent;

  for (const one of data.test.failures) showTestFailure(parent, one, steps);
  showTestVerdict(parent, steps);
  showFailedCommands(parent, steps);
}
