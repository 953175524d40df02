/* -- the logs of busy nodes ----------------------------------------------------------------------------------------

   Each busy node reports its log at its own moments. Side by side, these reports may be no state of Raft: a commit that
   no majority has, or an entry that its leader lacks. The picture shows only what they prove together. */
/* global floor, leaderOf, max, min */

/** @typedef {{term: number, log: {term: number, at: number}[], begin: number, beginTerm: number, commit: ?number,
      source?: string, isLate?: boolean, isSampled?: boolean}} LogOwner */

const entriesShownMost = 30;
const lastIndexOf = (/** @type {LogOwner} */ node) => node.begin + node.log.length;
const lastTermOf = (/** @type {LogOwner} */ node) => node.log.at(-1)?.term ?? node.beginTerm;

/** Repeats the term of the last entry up to this index.
    @param {LogOwner} node @param {number} last @returns {void} */
function extendLog(node, last) {
  const term = lastTermOf(node);
  if (last - lastIndexOf(node) > entriesShownMost) Object.assign(node, { begin: last - entriesShownMost, beginTerm: term, log: [] });
  node.log = [...node.log, ...Array(max(0, last - lastIndexOf(node))).fill({ term, at: -1 })];
}

/** Brings a late log up to what the status table has. Of a new term, the table does not tell where it begins.
    @param {LogOwner} node @param {{last: number, last_term: number, commit: number}} sample @returns {void} */
function takeSample(node, sample) {
  if (node.source || !node.isLate || lastTermOf(node) !== sample.last_term) return;
  extendLog(node, sample.last);
  Object.assign(node, { commit: max(node.commit, sample.commit), isLate: false, isSampled: true });
}

/** Inferred logs stay as they are: a program may really have broken these rules.
    @param {{nodes: LogOwner[], voters: ?number[]}} world @returns {void} */
function alignBusyLogs(world) {
  const isBusy = (/** @type {LogOwner} */ node) => node && !node.source && (node.isLate || node.isSampled);
  if (!world.nodes.some(isBusy)) return;
  const leader = leaderOf(world);
  // A leader has all entries of its term.
  if (isBusy(leader) && lastTermOf(leader) === leader.term) {
    extendLog(leader, max(...world.nodes.filter((node) => lastTermOf(node) === leader.term).map(lastIndexOf)));
  }
  // A log of which nothing is shown contradicts no commit.
  const ends = world.nodes.filter((node, i) => world.voters?.includes(i + 1) ?? true).map((node) => lastIndexOf(node) || Number.MAX_VALUE);
  const onMajority = ends.sort((a, b) => b - a)[floor(ends.length / 2)] ?? Infinity;
  for (const node of world.nodes.filter((one) => one.commit)) node.commit = min(node.commit, onMajority);
  // A follower learns a commit from its leader.
  if (isBusy(leader) && leader.commit) leader.commit = min(lastIndexOf(leader) || Infinity, max(...world.nodes.map((node) => node.commit)));
}
