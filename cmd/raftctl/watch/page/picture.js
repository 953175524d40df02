/* -- the picture: nodes on the left, the network, logs on the right ------------------------------------------------

   Votes and answers pass on the side of the nodes, entries on the side of the logs. The colour says which term, solid
   says settled. All texts go through words(), which escapes them; everything else is a number. */

const escaped = (text) => String(text).replace(/[&<>"']/g, (c) => `&#${c.charCodeAt(0)};`);
const colour = (term) => `var(--t${term > 0 ? (term - 1) % 8 + 1 : 1})`;
const tinted = (paint, share = "var(--tint)") => `color-mix(in srgb, ${paint} ${share}, var(--paper))`;
const ease = (x) => { const p = clamp(x, 0, 1); return p * p * (3 - 2 * p); };
const rowsMost = 9;
const soft = 'fill="var(--soft)"';
const middle = 'text-anchor="middle"';
const bold = 'font-weight="700"';
const path = (d, paint, width = 1, extra = "") => `<path d="${d}" fill="none" stroke="${paint}" stroke-width="${width}" stroke-linecap="round" ${extra}/>`;
const bar = (x, y, width, height, extra, inside = "") => `<rect x="${x.toFixed(1)}" y="${y.toFixed(1)}" width="${width.toFixed(1)}" height="${height.toFixed(1)}" ${extra}>${inside}</rect>`;
// Around a middle.
const frame = (x, y, width, height, extra) => bar(x - width / 2, y - height / 2, width, height, extra);

function words(x, y, text, size, extra = "", room = Infinity) {
  const fitted = min(size, max(room / (0.6 * String(text).length), size * 0.55));
  return `<text x="${x.toFixed(1)}" y="${y.toFixed(1)}" font-size="${fitted.toFixed(1)}" ${extra}>${escaped(text)}</text>`;
}

// Of many nodes, those that matter most get a row: the node that the step is about, leaders, nodes that the step
// changes, candidates, and nodes that differ from the leader. A removed node gets none.
function chooseRows(world, step) {
  const leader = leaderOf(world);
  const lastOf = (node) => node.begin + node.log.length;
  const weigh = (node) => node.term > 0 && (node.role === "leader") * 32 + (node.role === "candidate") * 4 + (node.role !== "follower") * 2 +
    (node.side > 0) + Boolean(leader && (node.term !== leader.term || lastOf(node) !== lastOf(leader)));
  if (world.nodes.length <= rowsMost) return world.nodes.map((node, i) => i);
  const all = world.nodes.map((node, i) => i).filter((i) => !hasLeft(world, i) || step.fact.node === i + 1);
  const changed = new Set(step.changes.filter(({ kind }) => ["node", "log", "snapshot", "commit"].includes(kind)).map(({ rest }) => rest[0]));
  const rank = (i) => (step.fact.node === i + 1) * 64 + changed.has(i + 1) * 16 + weigh(world.nodes[i]);
  return all.sort((a, b) => rank(b) - rank(a) || a - b).slice(0, rowsMost - 1).sort((a, b) => a - b);
}

const hasLeft = (world, i) => world.nodes[i].role === "down" && !isMember(world, i);
const leaderOf = (world) => world.nodes.filter((node) => node.role === "leader").sort((a, b) => b.term - a.term)[0];

function measure(film, rows, quorum, width, height) {
  const isNarrow = width < 560;
  const count = rows.length + (rows.length < film.nodes.length ? 0.5 : 0);
  const head = isNarrow ? 22 : 30;
  const row = min((height - head - 6) / count, isNarrow ? 112 : 160);
  const u = isNarrow ? clamp(row / 62, 0.6, 1) : clamp(min(row / 74, width / (film.longest > 6 ? 920 : 510 + 62 * max(film.longest, 3))), 0.55, 1.9);
  const top = head + max(0, (height - head - 6 - row * count) / 2);
  const r = min((isNarrow ? 20 : 30) * u, row * 0.41);
  const start = r * 2 + (isNarrow ? 8 : 16) * u;
  const text = isNarrow ? 72 : quorum > 5 ? 210 : max(178, 92 + quorum * 29);
  const left = start + text * u;
  // Short logs are shown whole, in smaller cells if need be.
  const full = min((isNarrow ? 39 : 64) * u, row * 0.8);
  const room = width - left - (isNarrow ? 96 : film.longest > 6 ? 160 : 200) * u;
  const pitch = film.longest <= 12 ? clamp(room / film.longest, full * 0.55, full) : full;
  const cell = pitch * (isNarrow ? 0.87 : 0.86);
  const shown = clamp(floor(room / pitch), 1, clamp(film.longest, 3, 12));
  const place = (i) => rows.includes(i) ? rows.indexOf(i) + 0.5 : rows.length + 0.25;
  return { isNarrow, row, u, r, start, left, cell, chip: max(cell * 0.68, (isNarrow ? 19 : 22) * u), pitch, shown, logs: width - shown * pitch - 4 * u, y: (i) => top + row * place(i) };
}

// A box says what its number is: in a word if there is room, else by the first letter.
function entry(x, y, size, text, term, { isSolid = false, isDoomed = false, opacity = 1, wide = size, unit = "term" } = {}) {
  const paint = colour(term);
  const edge = max(1.5, size / 18);
  const half = size * 0.55;
  const hasUnit = size >= 38;
  const ink = `${middle} fill="${isSolid ? "var(--on)" : paint}"` + (isDoomed ? ` paint-order="stroke" stroke="var(--paper)" stroke-width="${size / 8}" stroke-linejoin="round"` : "");
  return `<g opacity="${opacity.toFixed(2)}">` +
    frame(x, y, wide - edge, size - edge, `rx="${size * 0.14}" fill="${isSolid ? paint : tinted(paint)}" stroke="${paint}" stroke-width="${edge}" ${isDoomed ? `stroke-dasharray="${size / 9} ${size / 11}"` : ""}`) +
    (isDoomed ? path(`M${x - half} ${y + half}L${x + half} ${y - half}`, "var(--ink)", edge * 1.5) : "") +
    (hasUnit ? words(x, y - size * 0.17, unit, size * 0.24, ink) + words(x, y + size * 0.32, text, size * 0.48, `${ink} ${bold}`, wide * (text.includes?.("=") ? 0.66 : 0.84))
      : words(x, y + size * 0.19, unit === "term" ? `t${text}` : text, size * (size < 24 ? 0.64 : 0.54), `${ink} ${bold}`, wide * (text.includes?.("=") ? 0.72 : 0.88))) + "</g>";
}

function envelope(x, y, width, term, isHeld) {
  const paint = colour(term);
  const [w, h] = [width / 2, width * 0.34];
  const edge = max(1.3, width / 20);
  return frame(x, y, 2 * w, 2 * h, `fill="var(--paper)" stroke="${paint}" stroke-width="${edge}" ${isHeld ? 'stroke-dasharray="4 2.5"' : ""}`) +
    path(`M${x - w} ${y - h}L${x} ${y + h * 0.25}L${x + w} ${y - h}`, paint, edge);
}

function pill(x, y, size, text, term, isHeld, isYes = false) {
  const paint = colour(term);
  const height = size * 1.55;
  return frame(x, y, max(height, (text.length * 0.64 + 0.6) * size), height, `rx="${height / 2}" fill="${isYes ? paint : "var(--paper)"}" stroke="${paint}" stroke-width="${max(1.5, size / 8.5)}" ${isHeld ? 'stroke-dasharray="3 3"' : ""}`) +
    words(x, y + size * 0.35, text, size, `${middle} font-weight="600" fill="${isYes ? "var(--on)" : paint}"`);
}

// left: the share of the election timer that is left, or null.
function disc(x, y, r, node, left) {
  const paint = colour(node.term);
  const isLeader = node.role === "leader";
  const edge = max(2, r / 9);
  const ring = r - edge / 2;
  const d = r * 0.62;
  const circle = (attributes) => `<circle cx="${x}" cy="${y}" r="${ring}" stroke-width="${edge}" ${attributes}/>`;
  const name = (extra) => words(x, y + r * 0.27, node.name, r * 0.76, `${middle} ${bold} ${extra}`, r * 1.6);
  if (node.role === "down") {
    return circle('fill="none" stroke="var(--line)" stroke-dasharray="3 5"') +
      (node.term > 0 ? path(`M${x - d} ${y - d}L${x + d} ${y + d}M${x + d} ${y - d}L${x - d} ${y + d}`, "var(--bad)", edge * 0.8, 'opacity="0.55"') : "") +
      name(`${soft} paint-order="stroke" stroke="var(--paper)" stroke-width="${r / 5}"`);
  }
  const share = { candidate: "30%", paused: "0%" }[node.role];
  const around = 2 * PI * ring;
  return circle(`fill="${isLeader ? paint : tinted(paint, share)}" stroke="${isLeader ? paint : tinted(paint, "28%")}"`) +
    (left === null ? "" : circle(`fill="none" stroke="${paint}" stroke-dasharray="${around * left} ${around}" transform="rotate(-90 ${x} ${y})"`)) +
    name(isLeader ? 'fill="var(--on)"' : "");
}

// The votes that a candidate has, and the empty places of those that it lacks.
function ballots(film, m, node, x, y, quorum) {
  const r = (m.isNarrow ? 6.5 : 12.5) * m.u;
  const step = r * 2 + 3 * m.u;
  const paint = colour(node.term);
  let out = "";
  for (let p = 0; p < max(quorum, node.votes.length); p++) {
    const voter = node.votes[p];
    out += `<circle cx="${x + r + p * step}" cy="${y}" r="${r - 1}" fill="${voter ? paint : "var(--paper)"}" stroke="${paint}" stroke-width="${1.4 * m.u}" ${voter ? "" : 'stroke-dasharray="3 3"'}/>`;
    if (voter && !m.isNarrow) out += words(x + r + p * step, y + 4.6 * m.u, film.nodes[voter - 1], 14.5 * m.u, `${middle} ${bold} fill="var(--on)"`, r * 1.7);
  }
  return out;
}

// Returns the role, followed by the side and "frozen" if they apply.
function listRoleParts(world, node, i) {
  const isVoter = !world.voters || world.voters.includes(i + 1);
  const isDown = node.role === "down";
  const outside = node.source === "probes" ? "no vote" : "no member"; // A server lists only its voters.
  if (isDown && !isMember(world, i)) return [outside];
  const role = isVoter || isDown && node.term !== 0 ? (node.isPre ? "pre-vote" : node.role) : node.role === "leader" ? ["leader", "no voter"] : isMember(world, i) ? "learner" : outside;
  const side = world.namesSides ? `side ${node.side + 1}` : node.side > 0 && "cut off";
  return [role ?? "-", side, !world.frozen && !isDown && world.still.includes(i + 1) && "frozen"].flat().filter(Boolean);
}

const roleText = (world, node, i) => listRoleParts(world, node, i).join(", ");

function drawNode(film, m, node, i, view) {
  const [began, length] = node.timer;
  const left = length > 0 && ["follower", "candidate"].includes(node.role) ? clamp((began + length - view.ms) / film.patience, 0, 1) : null;
  const y = m.y(i);
  const size = (m.isNarrow ? 14.5 : 24) * m.u;
  const small = (m.isNarrow ? 12.5 : 18.5) * m.u;
  const isAccused = view.step.fact.kind === "broken" && (view.step.fact.node === i + 1 || view.at - node.since < 2);
  const isAsking = node.role === "candidate" && node.vote === i + 1 && !node.isPre || node.role === "leader" && node.votes.length > 0 && (view.at - node.since < 1 || isAccused);
  const hasBallots = isAsking && view.quorum <= 5;
  const state = film.values?.length > 0 && !hasBallots && stateOf(film, node);
  const vote = state ? `${m.isNarrow ? "" : "state "}${state}` : node.vote && node.role === "follower" ? `voted ${film.nodes[node.vote - 1]}` : isAsking && !hasBallots ? `has ${node.votes.length}, needs ${view.quorum}` : "";
  const about = [film.lacks_votes || node.role === "down" && !node.term ? "" : `term ${node.term ?? "-"}`, vote, film.names?.[i]].filter(Boolean);
  const [role, cut] = m.isNarrow || node.isPre && node.role === "candidate" ? listRoleParts(view.world, node, i) : [roleText(view.world, node, i)];
  const lines = m.isNarrow ? [about[0] || "", hasBallots ? "" : state || cut || about.slice(1).join(", ")] : [[...about, cut].filter(Boolean).join(", ")];
  const gap = size * (m.isNarrow ? 1.12 : 1.02);
  const up = y + size * 0.34 - gap * (lines[1] || m.isNarrow && hasBallots ? 1 : 0.55);
  const weight = node.role === "leader" || node.role === "candidate" ? bold : node.role === "down" ? soft : "";
  const room = m.left - m.start - 6 * m.u;
  const box = !hasBallots ? "" : m.isNarrow ? ballots(film, m, node, m.start, y + m.r + 1, view.quorum)
    : ballots(film, m, node, m.start + (lines[0].length * 0.62 * small + 6 * m.u), up + gap - small * 0.3, view.quorum);
  return disc(m.r + 2, y, m.r, node, left) + words(m.start, up, role, size, weight, room) + box +
    lines.map((line, l) => words(m.start, up + gap * (l + 1), line, small, soft, room)).join("");
}

const entryAt = (node, index) => node.log[index - node.begin - 1];

function drawLog(m, node, i, view) {
  const { at, leader, focus, from } = view;
  const y = m.y(i);
  const dim = node.role === "down" ? 0.8 : 1;
  const last = node.begin + node.log.length;
  const x = (index) => m.logs + (index - from + 0.5) * m.pitch;
  const size = m.cell + (m.isNarrow ? 5 : 9) * m.u;
  const ring = (index) => frame(x(index), y, size, size, `rx="${size * 0.18}" fill="none" stroke="var(--ink)" stroke-width="${max(2, 2.5 * m.u)}" opacity="${(view.settled * max(dim, 0.7)).toFixed(2)}"`);
  // A program may have entries that no message has shown.
  const unseen = node.source === "messages" ? "no entry seen" : node.commit === null && "not known";
  let out = (node.commit || unseen) && last === 0 ? words(m.logs, y + 5 * m.u, node.commit ? `commit index ${node.commit}` : unseen, 15 * m.u, soft, m.shown * m.pitch) : "";
  if (node.isLate) out += words(m.logs + m.shown * m.pitch - 4 * m.u, y + m.row / 2 - 2 * m.u, "log may be longer", max(10, 12 * m.u), `text-anchor="end" ${soft}`);
  for (const old of node.gone) {
    const age = (at - old.at) / 0.4;
    const isShown = old.index >= from && old.index < from + m.shown;
    // What a step deletes stays as a pale box until the step is over.
    const stays = old.index > last && at <= ceil(old.at);
    if (isShown && stays) out += entry(x(old.index), y, m.cell, old.term || "?", old.term, { isDoomed: true, opacity: 1 - 0.6 * ease(age) });
    if (isShown && stays && focus?.index === old.index) out += ring(old.index);
  }
  // Only committed entries are equal on all nodes, so only they share a box.
  const folded = min(node.begin, node.commit);
  for (let index = max(from, folded + 1); index <= min(node.begin, from + m.shown - 1); index++) {
    const term = index === node.begin ? node.beginTerm : 0;
    out += entry(x(index), y, m.cell, term || "?", term, { opacity: dim });
  }
  if (folded >= from) {
    const end = min(folded, from + m.shown - 1);
    const wide = (end - from) * m.pitch + m.cell;
    out += entry(x((from + end) / 2), y, m.cell, folded > 1 ? `1–${folded}` : "1", node.beginTerm, { isSolid: true, opacity: dim, wide, unit: "index" });
  }
  if (last > 0 && last < from) out += words(m.logs, y + 5 * m.u, `ends at index ${last}`, 15 * m.u, soft, m.shown * m.pitch);
  for (let index = max(from, node.begin + 1); index <= min(last, from + m.shown - 1); index++) {
    const item = entryAt(node, index);
    const age = clamp((at - item.at) / 0.14, 0, 1);
    // What follows a wrong entry is deleted with it.
    const shared = leader && node.role !== "down" && node.term <= leader.term && index > node.commit && min(index, leader.begin + leader.log.length);
    const [mine, other] = shared ? [node, leader].map((one) => entryAt(one, shared)?.term) : [];
    if (focus && focus.index === index && focus.term === item.term) out += ring(index);
    // Beside entries with a value, the term of another entry must not look like one.
    const known = writeOf(view.film, index, item.term);
    const write = known?.[0] === "" ? "M" : known?.join("=") ?? (view.film.values?.length > 0 && m.cell >= 38 ? "–" : null);
    out += entry(x(index), y, m.cell * (0.7 + 0.3 * ease(age)), write ?? (item.term || "?"), item.term,
      { ...write && { unit: `term ${item.term}` }, isSolid: index <= node.commit, isDoomed: Boolean(mine && other && mine !== other), opacity: dim * age });
  }
  return out;
}

// How far a message is: between two steps it rests. Questions rest far from their sender and answers near it, so that
// they do not cover each other.
const restOf = ({ load }) => ["reply", "grant"].includes(load.kind) ? 0.38 : 0.62;

function progress(flight, at) {
  const { sent, isLost, isHeld, end = 1e9 } = flight;
  const far = isHeld ? 0.9 : restOf(flight);
  const rest = parkedAt(flight);
  if (end <= rest) return clamp((at - sent) / (end - sent), 0, 1) * (isLost ? far : 1);
  const leaving = ease((at - sent) / (rest - sent));
  const arriving = isLost ? 0 : ease((at - floor(end)) / max(end % 1, 0.01));
  return far * leaving + (1 - far) * arriving;
}

const parkedAt = (flight) => ceil(flight.sent + 0.01);

// 1 while a message is held back and stands beside its receiver.
function waiting(flight, at) {
  if (!flight.isHeld) return 0;
  const leaving = flight.isLost ? 0 : ease((at - (flight.end ?? Infinity) + 0.15) / 0.15);
  return ease(((at - flight.sent) / (parkedAt(flight) - flight.sent) - 0.6) / 0.4) * (1 - leaving);
}

function drawLoad(m, { load, term, isHeld }, x, y, hasLabel) {
  if (!load.terms) return pill(x, y, (m.isNarrow ? 12.5 : 17) * m.u, load.text, term, isHeld, load.kind === "grant");
  const last = load.from + load.terms.length - 1;
  return envelope(x, y, m.chip, term, isHeld) + (!hasLabel ? "" : words(x, y - m.chip * 0.34 - 5 * m.u, `index ${load.from}${last > load.from ? `–${last}` : ""}`,
    13.5 * m.u, `${middle} ${soft} paint-order="stroke" stroke="var(--paper)" stroke-width="4"`, 72 * m.u));
}

// Where a message that is held back stands: the first one nearest to the receiver, and those without room on a pile.
function queuePlace(m, flight, view, isData) {
  const key = `${m.y(flight.to - 1)} ${isData}`;
  const n = view.queues[key] = (view.queues[key] || 0) + 1;
  const gap = (m.isNarrow ? 8 : 14) * m.u;
  const step = (m.isNarrow ? isData ? m.chip : 46 * m.u : 70 * m.u) + gap;
  const isShared = view.flights.some((other) => other.isHeld && other.to === flight.to && Boolean(other.load.terms) !== isData);
  const most = max(1, floor((m.logs - m.left) * (isShared ? 0.6 : 1) / step));
  return { far: step * (min(n, most) - 0.5) + gap / 2, step, isPiled: n > most };
}

const fadingTime = ({ isLost, end }) => isLost ? min(0.25, (ceil(end) - end) * 0.9) : 0;

// Of messages that would rest at the same place, only the newest is shown.
function chooseFlights(film, m, at, rows) {
  const hasSides = m.logs - m.left > 240 * m.u;
  const seen = film.flights.filter((flight) => at >= flight.sent && at <= (flight.end ?? Infinity) + fadingTime(flight) &&
    rows.includes(flight.from - 1) && rows.includes(flight.to - 1));
  const place = ({ from, to, load }) => [...restOf({ load }) < 0.5 ? [from, to] : [to, from], hasSides && !load.terms].join();
  const newest = new Map(seen.map((flight) => [flight.isHeld || flight.fails ? flight : place(flight), flight]));
  return [...newest.values()];
}

// Returns the path and the message, since all paths are below all messages.
function drawFlight(film, m, flight, view) {
  const { at } = view;
  const isData = Boolean(flight.load.terms);
  const side = isData ? -1 : 1;
  const edge = isData ? m.logs - 4 * m.u : m.left;
  const [a, b] = [m.y(flight.from - 1), m.y(flight.to - 1)];
  const [least, growth] = m.isNarrow && !isData ? [0.45, 0.2] : [0.27, 0.56];
  const depth = side * (m.logs - m.left) * (least + growth * abs(a - b) / (m.row * max(film.nodes.length - 1, 1)));
  const p = progress(flight, at);
  const onward = flight.isStored ? ease((p - 0.86) / 0.14) * (m.logs + (flight.load.from - view.from + 0.5) * m.pitch - edge) : 0; // to its place in the log
  const q = flight.isStored ? min(p, 0.62) + clamp(p - 0.62, 0, 0.24) * 1.58 : p;
  let x = edge + 3 * q * (1 - q) * depth + onward;
  let y = a + (3 * q * q * (1 - q) + q ** 3) * (b - a);
  const wait = waiting(flight, at);
  let sender = "";
  let hasLabel = !m.isNarrow;
  if (wait > 0) {
    const { far, step, isPiled } = queuePlace(m, flight, view, isData);
    x += (edge + side * far - x) * wait;
    y += (b - y + (isPiled ? 4 * m.u : 0)) * wait;
    hasLabel &&= !isPiled;
    if (hasLabel) sender = words(x, y + (isData ? m.chip * 0.38 : 13 * m.u) + 13 * m.u, `from ${film.nodes[flight.from - 1]}`, 13.5 * m.u, `${middle} ${soft} opacity="${wait.toFixed(2)}"`, step);
  }
  // A message that would rest on one from the other side moves away.
  const under = view.places.find(([u, v, other]) => other !== isData && abs(u - x) < 62 * m.u && abs(v - y) < m.chip + 14 * m.u);
  if (under && wait === 0) y += (under[1] + (isData ? -1 : 1) * (m.chip * 0.34 + 17 * m.u) - y) * view.settled;
  view.places.push([x, y, isData]);
  hasLabel &&= !isData || view.labels.every(([u, v]) => abs(u - x) > 72 * m.u || abs(v - y) > m.chip * 0.7 + 18 * m.u);
  if (isData) view.labels.push([x, y]);
  const seen = flight.isLost && flight.end ? 1 - clamp((at - flight.end) / fadingTime(flight), 0, 1) : 1;
  const paint = colour(flight.term);
  const tip = 9 * m.u * side;
  return [path(`M${edge} ${a}C${edge + depth} ${a} ${edge + depth} ${b} ${edge} ${b}`, paint, max(1.2, 1.6 * m.u), `opacity="${(seen * 0.42 * (1 - wait)).toFixed(2)}"`) +
    `<path d="M${edge + 2 * side} ${b}l${tip} ${-5 * m.u}v${10 * m.u}z" fill="${paint}" opacity="${(seen * 0.6 * (1 - wait)).toFixed(2)}"/>`,
  `<g data-message="${Number(flight.id)}" opacity="${(seen * clamp(p / 0.08, 0, 1)).toFixed(2)}">${drawLoad(m, flight, x, y, hasLabel)}${sender}</g>`];
}

const cross = (x, y, r) => path(`M${x - r} ${y - r}l${2 * r} ${2 * r}m0 ${-2 * r}l${-2 * r} ${2 * r}`, "var(--bad)", r * 0.45);

// The messages of a node that do not arrive stay in its row, and end at a cross. Only its newest kind of them is shown.
function drawFailed(film, m, flights, view) {
  const flight = flights.at(-1);
  const { load } = flight;
  const receivers = new Set(flights.filter((one) => one.load.text === load.text && one.load.from === load.from).map((one) => one.to));
  const names = receivers.size > 4 ? `${receivers.size} nodes` : [...receivers].sort((a, b) => a - b).map((n) => film.nodes[n - 1]).join(" ");
  const [edge, side] = load.terms ? [m.logs - 4 * m.u, -1] : [m.left, 1];
  const length = min(m.logs - m.left - 10 * m.u, (load.terms ? 90 : 170) * m.u);
  const y = m.y(flight.from - 1);
  const p = min(1, progress(flight, view.at) / restOf(flight));
  const x = edge + side * length * 0.46 * p;
  const seen = flight.end ? 1 - clamp((view.at - flight.end) / fadingTime(flight), 0, 1) : 1;
  return `<g class="lost" opacity="${(seen * p).toFixed(2)}">` + path(`M${edge} ${y}h${side * length}`, colour(flight.term), 1.6 * m.u, 'stroke-dasharray="2 5"') +
    drawLoad(m, flight, x, y, !m.isNarrow) + cross(edge + side * length, y, (m.isNarrow ? 4 : 7) * m.u) +
    (m.isNarrow ? "" : words(edge + side * 6 * m.u, y + 29 * m.u, `lost: to ${names}`, 13.5 * m.u, `fill="var(--bad)" ${side < 0 ? 'text-anchor="end"' : ""}`, m.logs - m.left)) + "</g>";
}

// A client stands in the row of its node, above the arrows between the nodes. way: "to" or "from" the node, or "waits for" it.
function drawClient(m, { node, way, label }, view) {
  const size = (m.isNarrow ? 11 : 15) * m.u;
  const [y, width, near] = [m.y(node - 1) - min(size * 1.5, m.row * 0.27), size * 4, m.left + 2 * m.u];
  const far = near + size * (m.isNarrow ? 2.6 : 3.6);
  const [tip, back] = way === "from" ? [far, -0.5 * size] : [near, 0.5 * size];
  const waits = way === "waits for";
  return `<g class="client" opacity="${ease((view.at - ceil(view.at) + 1) * 4).toFixed(2)}">` +
    path(`M${near} ${y}H${far}`, "var(--ink)", 2 * m.u, waits ? 'stroke-dasharray="1 7"' : "") +
    (waits ? "" : path(`M${tip + back} ${y - size * 0.35}L${tip} ${y}l${back} ${size * 0.35}`, "var(--ink)", 2 * m.u)) +
    words((near + far) / 2, y - size * 0.6, label, size, `${middle} ${bold}`, far - near) + (waits ? words((near + far) / 2, y + size * 1.2, "waits", size * 0.9, `${middle} ${soft}`, far - near) : "") +
    frame(far + 3 + width / 2, y, width, size * 2, `rx="${size * 0.3}" fill="var(--ink)"`) + words(far + 3 + width / 2, y + size * 0.35, "client", size, `${middle} ${bold} fill="var(--paper)"`) + "</g>";
}

// On the live page the marks have this place (live_marks.js).
const listClients = ({ film, step }) => step.clients ?? (step.fact.hasClient && !film.live ? [{ node: step.fact.node, way: "to", label: "write" }] : []);

// The measures and the world belong to one place. The rows stay the same during a step.
function look(film, at, width, height) {
  const world = worldAt(film, at);
  const quorum = world.quorum ?? film.quorum;
  const step = film.steps[clamp(ceil(at), 0, film.steps.length - 1)];
  const rows = chooseRows(film.nodes.length > rowsMost ? worldAt(film, ceil(at)) : world, step);
  const m = measure(film, rows, quorum, width, height);
  const last = max(...rows.map((i) => world.nodes[i].begin + world.nodes[i].log.length));
  const { focus } = film.steps[round(at)];
  // The end of the longest log is shown, unless the step is about an entry before it.
  const from = max(1, min(max(last, focus?.index ?? 0) - m.shown + 1, focus?.index ?? Infinity));
  const settled = ease((0.12 - abs(at - round(at))) / 0.1);
  const view = { film, at, step, world, quorum, settled, ms: clockAt(film, at), leader: leaderOf(world), focus, from, queues: {}, labels: [], places: [] };
  return { m, rows, view };
}

function picture(film, at, width, height) {
  const { m, rows, view } = look(film, at, width, height);
  const { nodes } = view.world;
  const head = m.y(rows[0]) - m.row / 2 - 8 * m.u;
  let out = m.isNarrow || film.lacks_votes ? "" : words(m.logs - 10 * m.u, head, "log index", 15 * m.u, `text-anchor="end" ${soft}`);
  if (sourceOf(nodes)) out += words(2, head, `Inferred from ${sourceOf(nodes)}`, (m.isNarrow ? 12 : 15) * m.u, soft, m.logs - (m.isNarrow ? 0 : 90 * m.u));
  const indexSize = (m.isNarrow ? 12 : 15) * m.u;
  const every = String(view.from + m.shown).length * indexSize * 0.68 > m.pitch ? 2 : 1; // Long indexes would touch.
  for (let i = 0; i < m.shown && !film.lacks_votes; i += every) out += words(m.logs + (i + 0.5) * m.pitch, head, view.from + i, indexSize, `${middle} ${soft}`, m.pitch * (every > 1 ? 1.2 : 1));
  for (const i of rows) {
    const top = m.y(i) - m.row / 2;
    if (nodes[i].side > 0) out += bar(-99, top, width + 198, m.row, 'fill="var(--wash)"');
    const above = nodes[rows[rows.indexOf(i) - 1]];
    if (above?.side > 0 && nodes[i].side > 0 && above.side !== nodes[i].side) out += bar(-99, top - 3 * m.u, width + 198, 6 * m.u, 'fill="var(--paper)"');
    else if (above) out += path(`M0 ${top}H${width}`, "var(--line)", 1, 'opacity="0.6"');
  }
  if (rows.length < nodes.length) out += words(m.start, m.y(-1) + 5 * m.u, `and ${nodes.length - rows.length} ${nodes.every((node, i) => rows.includes(i) || hasLeft(view.world, i)) ? "removed" : "more"} nodes`, 18.5 * m.u, soft);
  view.flights = chooseFlights(film, m, at, rows);
  const failed = view.flights.filter((flight) => flight.fails && !flight.isHeld);
  const flying = view.flights.filter((flight) => !failed.includes(flight)).map((flight) => drawFlight(film, m, flight, view));
  for (const i of rows) {
    const own = failed.filter((flight) => flight.from === i + 1);
    const client = listClients(view).find((one) => one.node === i + 1);
    const hasQueue = view.flights.some((flight) => flight.isHeld && flight.to === i + 1); // It has the same place.
    const hasRoom = !client || own.at(-1)?.load.terms && m.logs - m.left > 230 * m.u;
    if (client && !hasQueue) flying.push(["", drawClient(m, client, view)]);
    if (own.length > 0 && hasRoom && !hasQueue) flying.push(["", drawFailed(film, m, own, view)]);
  }
  return out + flying.map((pair) => pair[0]).join("") + rows.map((i) => drawNode(film, m, nodes[i], i, view) + (film.lacks_votes ? "" : drawLog(m, nodes[i], i, view))).join("") +
    flying.map((pair) => pair[1]).reverse().join(""); // The first of a pile lies on top.
}
