/* -- the outages of a report: the times in which the cluster could take no write ------------------------------------- */
/* global $, add, addShowButton, bar, count, data, duration, escaped, max, min, runTime, showMost, soft, view, words, xOf */

/** @typedef {{begin_ms: number, end_ms: ?number, duration_ms: number, approximate: boolean, text: string}} Outage */

const unseenWaits = "Waiting writes are not seen in this run: only times without a working leader count as outages.";

/** @param {Outage} one @returns {string} */
const timeOutage = (one) => (one.approximate ? "~" : "") + duration(one.duration_ms);

/** @param {Outage} one @returns {{from: number, to: number}} */
const placeOutage = (one) => ({ from: max(0, one.begin_ms), to: one.end_ms ?? data.length_ms });

/** The headline; "" if there is nothing to say. @returns {string} */
function describeOutages() {
  const { count: total, longest_ms: longestMs } = data.outage_summary;
  if (!total) return "";

  const longest = data.outages.find((/** @type {Outage} */ one) => one.duration_ms === longestMs);
  const sum = total > 1 ? `${count(total, "outage")}, the longest` : "1 outage of";
  return `${sum} ${timeOutage(longest)} (${longest.text}).`;
}

/** A row of the lanes. @param {number} top @returns {string} */
function drawOutages(top) {
  let out = words(0, top + 12, "outage", 13, soft);
  for (const one of data.outages) {
    const place = placeOutage(one);
    const [from, to] = [max(place.from, view.from), min(place.to, view.to)];
    const title = `<title>${escaped(`${timeOutage(one)}: ${one.text}`)}</title>`;
    if (to >= from) out += bar(xOf(from), top, max(1.5, xOf(to) - xOf(from)), 16, 'fill="var(--bad)"', title);
  }
  return out;
}

/** @param {HTMLElement} row @param {Outage} one @param {{ms: number}[]} steps @returns {void} */
function fillOutage(row, one, steps) {
  const place = placeOutage(one);
  add(row, "td", runTime(place.from));
  add(row, "td", one.text);
  add(add(row, "td", null, "number"), "b", timeOutage(one));
  add(add(row, "td", null, "length"), "div").style.width = `${100 * one.duration_ms / data.outage_summary.longest_ms}%`;
  addShowButton(add(row, "td"), place, steps[0]?.ms < place.to && steps.find((step) => step.ms > place.from - 0.01));
}

/** @param {{ms: number}[]} steps @returns {void} */
function showOutages(steps) {
  const parent = $("outages");
  if (data.outages.length === 0) {
    parent.replaceChildren();
    add(parent, "p", data.watched ? "They are not measured in a connected cluster." : "None was seen.");
  } else {
    showMost(parent, data.outages, 20, (/** @type {Outage} */ one) => fillOutage(add(parent.querySelector("tbody"), "tr"), one, steps));
  }

  if (!data.watched && !data.outage_summary.sees_waiting_writes) add(parent, "p", unseenWaits);
}
