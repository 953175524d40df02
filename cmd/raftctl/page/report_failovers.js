/* -- the failovers of a report, and the commits a second below its lanes -------------------------------------------- */
/* global $, add, addShowButton, bar, ceil, clamp, count, data, duration, floor, laneLeft, max, min, nice, path, runTime, showMost, soft, sourceOf, view, whole, words, xOf */

/** @typedef {[number, number]} Point A time in ms, and the commit index then. */
/** @typedef {{from: number, to: number, rate: number}} Rate */
/** @typedef {{cause: string, old_leader: string, new_leader: string, old_term: ?number, new_term: ?number, begin_ms: ?number,
      end_ms: number, first_candidate_ms: ?number, duration_ms: ?number, no_majority_ms: ?number, approximate: boolean}} Failover */

const commitsHeight = 118;

/** A node that restarts shows too low an index for a moment. Its return to the old one is no commit.
    Only a program or a server may lose its log, and count from a lower index again.
    @returns {Point[]} */
function listCommits() {
  const points = data.commits?.length > 0 ? data.commits : data.samples.filter((one) => one.commit !== null).map((one) => [one.ms, one.commit]);
  const mayFall = points === data.commits && sourceOf(whole?.steps.at(-1).roles ?? []);
  let sum = 0;
  return points.map(([ms, index], i) => [ms, sum += max(0, index - (mayFall && i > 0 ? points[i - 1][1] : sum))]);
}

/** The mean rate in each interval of this length, within a part of the run. The index is linear between two points.
    @param {Point[]} points @param {{from: number, to: number}} part @param {number} length @returns {Rate[]} */
function listRates(points, part, length) {
  let i = 0;
  const indexAt = (/** @type {number} */ ms) => {
    while (i + 2 < points.length && points[i + 1][0] <= ms) i++;
    const [[begin, low], [end, high]] = [points[i], points[i + 1]];
    return end > begin ? low + (high - low) * clamp((ms - begin) / (end - begin), 0, 1) : high;
  };
  const rates = [];
  const [[first], [second]] = points; // The first point may lie between two half seconds.
  for (let n = floor((max(part.from, first) - second) / length); second + n * length < part.to; n++) {
    const [from, to] = [max(second + n * length, first), min(second + (n + 1) * length, data.length_ms)];
    const before = indexAt(from);
    // A short rest at either end would give a rate by chance.
    const isKnown = to - from >= length / 2 && !data.gaps?.some((gap) => gap.begin_ms < to && gap.end_ms > from);
    if (isKnown) rates.push({ from, to, rate: (indexAt(to) - before) / (to - from) * 1000 });
  }
  return rates;
}

/** @param {Point[]} points @param {number} top @returns {string} */
function drawCommits(points, top) {
  const [left, right, bottom, height] = [xOf(view.from), xOf(view.to), top + commitsHeight - 6, commitsHeight - 42];
  const finest = data.simulated ? data.length_ms / 100 : 500;
  const rates = listRates(points, view, finest * ceil((view.to - view.from) / (right - left) * 2 / finest));
  const highest = max(...rates.map((one) => one.rate), 1);
  const unit = max(1, nice(highest / 10));
  const most = ceil(highest / unit) * unit;
  const scale = [[0, bottom], [most, bottom - height]].map(([rate, y]) =>
    path(`M${left} ${y}H${right}`, "var(--line)") + words(left - 6, y + 4, rate, 13, `text-anchor="end" ${soft}`, laneLeft - 8));
  const bars = rates.filter((one) => one.rate > 0).map(({ from, to, rate }) => {
    const [x, end, high] = [max(xOf(from), left), min(xOf(to), right), max(1, rate / most * height)];
    return bar(x, bottom - high, end - x + 0.2, high, "", `<title>${Number(rate.toPrecision(3))} commits a second</title>`);
  });
  return words(0, top + 20, "Commits a second", 15, 'font-weight="600"') + scale.join("") + `<g id="commits">${bars.join("")}</g>`;
}

/** @returns {string} */
function describeFailovers() {
  const { count: timed, median_with_majority_ms: median, worst_ms: worst, no_majority: waited, approximate, transfers, untimed } = data.failover_summary;
  const sentences = [];

  if (timed === 1) sentences.push(`1 failover: ${duration(worst)}.`);
  else if (timed > waited) sentences.push(`${count(timed, "failover")}: median ${duration(median)}, worst ${duration(worst)}.`);
  else if (timed > 0) sentences.push(`${count(timed, "failover")}: worst ${duration(worst)}.`);

  if (waited > 0 && waited < timed) sentences.push(`The median leaves out ${waited} that waited for a majority.`);
  else if (waited > 0) sentences.push(`${timed > 1 ? "All" : "It"} waited for a majority.`);

  if (approximate > 0 && timed === 1) sentences.push("It is approximate.");
  else if (approximate > 0) sentences.push(`${approximate} of them ${approximate > 1 ? "are" : "is"} approximate.`);

  const left = [transfers > 0 && `${transfers} that handed over`, untimed > 0 && `${untimed} whose events are missing`].filter(Boolean);
  if (timed + untimed > 0 && left.length > 0) sentences.push(`Not counted: ${left.join(", and ")}.`);
  return sentences.join(" ");
}

/** @param {HTMLElement} row @param {Failover} one @param {{ms: number}[]} steps @returns {void} */
function fillFailover(row, one, steps) {
  const causes = { unknown: "lost its role", down: "went down", paused: "was paused", frozen: "was frozen", cut_off: "was cut off", no_quorum: "lost its quorum",
    disk: "waited for its disk", transfer: "handed over" };
  const from = max(0, one.begin_ms ?? one.end_ms);
  const time = (/** @type {?number} */ ms) => ms === null ? "-" : duration(ms);
  const terms = one.old_term && one.new_term ? `${one.old_term} to ${one.new_term}` : "-";
  for (const text of [one.begin_ms === null ? "-" : runTime(from), `${one.old_leader} ${causes[one.cause]}`, one.new_leader, terms]) add(row, "td", text);
  if (one.no_majority_ms > 0) add(row.children[1], "div", `no majority for ${duration(one.no_majority_ms)}`, "bad");
  add(row, "td", time(one.first_candidate_ms), "number");
  add(add(row, "td", null, "number"), "b", (one.approximate ? "~" : "") + time(one.duration_ms));
  add(add(row, "td", null, "length"), "div").style.width = `${min(100, 100 * one.duration_ms / (data.failover_summary.worst_ms || Infinity))}%`;
  addShowButton(add(row, "td"), { from, to: one.end_ms }, steps[0]?.ms < one.end_ms && steps.find((step) => step.ms > from - 0.01));
}

/** @param {{ms: number}[]} steps @returns {void} */
function showFailovers(steps) {
  const parent = $("failovers");
  if (data.failovers.length === 0) {
    parent.replaceChildren();
    add(parent, "p", data.watched ? "They are not measured in a connected cluster." : "None was seen.");
    return;
  }
  showMost(parent, data.failovers, 20, (/** @type {Failover} */ one) => fillFailover(add(parent.querySelector("tbody"), "tr"), one, steps));
}
