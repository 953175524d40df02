// SPDX-License-Identifier: MIT
// Runs inside the page, in a frame of one size, and writes what is wrong into the page around it.
"use strict";
{
  const results = [];
  let checks = 0;
  const check = (name, got, want) => {
    checks++;
    if (got !== want) results.push(`${innerWidth}x${innerHeight}: ${name}: ${got} instead of ${want}`);
  };
  const key = (name, target = document.body) => target.dispatchEvent(new KeyboardEvent("keydown", { key: name, bubbles: true, cancelable: true }));
  const tellBox = $("tell");

  const findCovered = () => {
    const texts = [...$("stage").querySelectorAll("text")].map((text) => ({ name: text.textContent, box: text.getBoundingClientRect() }));
    const shared = (one, other, from, to) => Math.min(one.box[to], other.box[to]) - Math.max(one.box[from], other.box[from]);
    const isCovered = (one, other) => shared(one, other, "left", "right") > 2 && shared(one, other, "top", "bottom") > one.box.height * 0.4;
    return texts.flatMap((one, i) => texts.slice(i + 1).filter((other) => isCovered(one, other)).map((other) => `${one.name} and ${other.name}`)).join();
  };

  // A picture takes long to lay out, so some are left out.
  const checkStep = (film, i) => {
    const where = `"${film.title}" step ${i + 1}`;
    fillWords(tellBox, film, i);
    check(`${where}: all words are visible`, tellBox.scrollHeight <= tellBox.clientHeight + 1, true);
    if (i % 5 > 0) return;
    now.at = i;
    drawPlace();
    const { left, right } = $("stage").getBoundingClientRect();
    const isCut = (text) => { const box = text.getBoundingClientRect(); return box.left < left - 1 || box.right > right + 1; };
    check(`${where}: texts outside of the picture`, [...$("stage").querySelectorAll("text")].filter(isCut).map((text) => text.textContent).join(), "");
    check(`${where}: texts that cover each other`, findCovered(), "");
    check(`${where}: numbers in the picture`, /NaN|undefined|Infinity/.test($("stage").innerHTML), false);
  };

  const checkFilm = (film) => {
    show(film);
    check(`"${film.title}": width of the page`, document.documentElement.scrollWidth <= innerWidth, true);
    film.steps.forEach((step, i) => checkStep(film, i));
  };

  const checkWayBack = () => {
    const [film] = films;
    const draw = (step, i) => picture(film, i, 900, 400);
    const there = film.steps.map(draw);
    const back = film.steps.map((step, i) => draw(step, film.steps.length - 1 - i)).reverse();
    check("the pictures on the way back are the same", back.join() === there.join(), true);
  };

  const checkKeys = () => {
    const last = films[0].steps.length - 1;
    const presses = [["ArrowRight", 1], ["PageDown", 2], ["PageUp", 1], ["ArrowLeft", 0], ["ArrowLeft", 0], ["3", films[0].parts[2].step], ["End", last], ["ArrowRight", last], ["Home", 0]];
    for (const target of [document.body, $("next"), $("slider")]) {
      show(films[0]);
      for (const [name, want] of presses) {
        key(name, target);
        check(`${name} on ${target.tagName}`, now.goal, want);
      }
    }
    for (const name of [" ", ".", "b"]) {
      key(name);
      check(`"${name}" plays`, now.isPlaying, true);
      key(name);
      check(`"${name}" pauses`, now.isPlaying, false);
    }
    check("a key of the list of recordings", key("PageDown", $("which")) && now.goal, 0);
  };

  const checkMoves = () => {
    const swipe = (from, to) => {
      $("stage").dispatchEvent(new PointerEvent("pointerdown", { clientX: from }));
      $("stage").dispatchEvent(new PointerEvent("pointerup", { clientX: to }));
    };
    show(films[0]);
    $("next").click();
    check("Next", now.goal, 1);
    check("Next begins a motion", now.at < 1, true);
    check("the reason waits for the end of the motion", (drawPlace(), document.querySelector("#tell .why").classList.contains("later")), true);
    for (let i = 0; i < 20; i++) move(now.last + 300);
    check("the motion ends", now.at, 1);
    check("then the reason is there", document.querySelector("#tell .why").classList.contains("later"), false);
    swipe(200, 100);
    check("a swipe to the left", now.goal, 2);
    swipe(100, 200);
    check("a swipe to the right", now.goal, 1);
    $("play").click();
    for (let i = 0; i < 200; i++) move(now.last + 300);
    check("Play goes on by itself", now.goal > 4, true);
    check("while it plays, a screen reader is left alone", tellBox.getAttribute("aria-live"), "off");
    $("back").click();
    check("Back ends it", now.isPlaying, false);
    check("the slider has the sentence", $("slider").getAttribute("aria-valuetext"), `${now.goal + 1} of ${films[0].steps.length}: ${films[0].steps[now.goal].say}`);
  };

  // Kinds of events that the recordings above lack, and texts that try to be more than text.
  const checkKinds = () => {
    const evil = "<b class=evil>\"&'<\/script>\u202e";
    const events = [[0, "part", evil], ...Array.from({ length: 12 }, (none, i) => [0, "node", i + 1, i === 10 ? "leader" : "follower", 3, 0]),
      [0, "snapshot", 11, 40, 2], [0, "log", 11, 41, [2, 3]], [0, "commit", 11, 41, "messages"], [0, "unheard", 1, {}], [0, "say", evil, evil],
      [5, "sides", [[1], [2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]], 2], [5, "node", 2, "paused", 3, 0], [5, "node", 3, "candidate", 3, 3, true], [5, "members", [1, 2, 3, 4, 5, 6, 7, 8, 9, 11], [10]], [5, "frozen", 1],
      [5, "send", 1, 11, 1, 3, { text: evil }], [6, "held", 1], [6, "say", "x".repeat(300), "long ".repeat(200)]];
    const film = readRecording(JSON.parse(JSON.stringify({ title: evil, about: evil, nodes: ["n1", evil], quorum: 7, events }), readable));
    films.push(film);
    show(film, 1);
    check("rows of 12 nodes", $("stage").textContent.includes("and 4 more nodes"), true);
    const rows = chooseRows(worldAt(film, 1), { fact: { node: 12 }, changes: [{ kind: "log", rest: [10] }] });
    check("the nodes of a step have rows", rows.slice(-3).join(), "9,10,11");
    const dead = { voters: [10, 11, 12], learners: [], nodes: worldAt(film, 1).nodes.map((node, i) => (i < 10 ? { ...node, role: "down" } : node)) };
    check("a dead member has a row, and a removed node has none", chooseRows(dead, { fact: {}, changes: [] }).join(), "9,10,11");
    const even = change(newWorld(["n1", "n2"]), [{ kind: "sides", rest: [[[1], [2]], 0] }]);
    check("nobody is cut off from half of the voters", even.namesSides, true);
    check("the leader has a row", $("stage").textContent.includes("leader"), true);
    check("a node that is cut off", $("stage").textContent.includes("follower, cut off"), true);
    check("a node in its pre-vote", $("state").textContent.includes("n3pre-vote"), true);
    check("a paused node", $("stage").textContent.includes("paused"), true);
    check("a snapshot", $("state").textContent.includes("after entry 40: 2 3"), true);
    check("a learner and a removed node", /learner.*no member/.test($("state").textContent), true);
    const outsider = (source) => roleText({ voters: [2], learners: [], nodes: [], still: [] }, { role: "follower", source }, 0);
    check("a server without a vote", [outsider("probes"), outsider("messages")].join(), "no vote,no member");
    check("what is inferred", ["stage", "state"].every((id) => $(id).textContent.includes("Inferred from")), true);
    check("a frozen cluster", $("clock").textContent.startsWith("frozen"), true);
    show(film, 0);
    fillFrames(film);
    check("texts stay texts", document.querySelectorAll(".evil").length, 0);
    check("their direction is visible", document.title, evil.replace("\u202e", "\\u{202e}"));
    films.pop();
  };

  // A candidate that leads with one vote. The steps 2, 4 and 5 led there, and the last one is after it.
  const checkFailure = () => {
    const told = (kind, node, term, say = kind) => [[0, "fact", kind, node, term], [0, "say", say, `why ${kind}`]];
    const events = [[0, "node", 1, "follower", 1, 0], [0, "node", 2, "leader", 1, 2], ...told("won", 2, 1), ...told("network", 0, 0), ...told("write", 2, 0),
      [0, "node", 1, "candidate", 2, 1], ...told("ask", 1, 2), ...told("answer", 2, 2), ...told("write", 2, 0),
      [0, "node", 1, "leader", 2, 1], ...told("broken", 1, 2, "n1 leads term 2 (its message 11) with 1 of 2 votes. ".repeat(5)), ...told("store", 2, 0)];
    const film = readRecording({ title: "broken", nodes: ["n1", "n2"], quorum: 2, events });
    const place = () => tellBox.querySelector(".place").textContent;
    check("a safe run has no verdict", $("verdict").hidden, true);
    films.push(film);
    show(film);
    check("it opens at the failure", place(), "Step 7 of 8 · Term 2: n1 leads, n2 still leads term 1");
    check("verdict and rule are on the screen", [$("failure"), tellBox.querySelector(".why")].every((one) => one.offsetHeight > 0 && one.getBoundingClientRect().bottom <= innerHeight), true);
    check("marks on the strip", ["failure", "cause"].map((name) => $("strip").querySelectorAll(`.${name}`).length).join(), "1,3");
    key("w");
    check("a heading does not tell the end", place(), "Step 5 of 8 · Term 2: no leader, n2 still leads term 1");
    check("W goes to each cause, then to the failure", [..."www"].map((name) => (key(name), now.goal + 1)).join(), "4,2,7");
    check("F", (key("Home"), key("f"), now.goal + 1), 7);
    films.pop();
    show(films[0]);
  };

  // What a sentence tells is in its picture.
  const checkSentences = () => {
    const start = [...[1, 2, 3].map((n) => [0, "node", n, "follower", 1, 0]), [0, "say", "start"]];
    const draw = (events, selector, at = 1) => {
      $("stage").innerHTML = picture(readRecording({ nodes: ["n1", "n2", "n3"], quorum: 2, events: [...start, ...events] }), at, 900, 400);
      return [...$("stage").querySelectorAll(selector)].map((one) => one.textContent || one.tagName).join();
    };
    const asks = (...blocked) => [...[2, 3].map((to) => [1, "send", to, 1, to, 2, { text: "vote?" }, blocked.includes(to)]), [1, "say", "asks"]];
    const messages = (...events) => draw(events, ".lost, [data-message]");
    check("messages at a cut", messages([1, "sides", [[1], [2, 3]]], ...asks(2, 3)), "vote?lost: to n2 n3");
    check("a message to a dead node", messages([1, "node", 3, "down", 1, 0], ...asks(3)), "vote?lost: to n3,vote?");
    check("a dropped message and an unseen one", messages(...asks(), [2, "lost", 2], [2, "unseen", 3], [2, "say", ""]), "vote?lost: to n2,vote?");
    check("a message that passes after a heal", messages([1, "sides", [[1], [2, 3]]], ...asks(2, 3), [2, "got", 2], [2, "say", ""]), "vote?lost: to n3,vote?");
    const wins = [[1, "node", 1, "candidate", 2, 1], [1, "node", 1, "leader", 2, 1], [1, "say", "wins"], [1, "fact", "broken", 0, 0], [1, "say", "1 of 3"]];
    check("the vote that a false leader lacks", draw(wins, "circle[stroke-dasharray]", 2), "circle");
    check("the client of a write", draw([[1, "fact", "write", 1, 0, true], [1, "say", "writes"]], ".client"), "writeclient");
    check("the clients of a comment", draw([[1, "part", "> Two. [waits for n1: x=1] [from n2: ok]"]], ".client"), "okclient,x=1waitsclient");
  };

  const checkRates = () => {
    const { length_ms, gaps } = data;
    const points = [[0, 100], [500, 150], [1000, 150], [2000, 170]];
    const rates = (length) => listRates(points, { from: 0, to: 2600 }, length, []).map((one) => one.rate).join();
    data.length_ms = 2600;
    check("commits a second", rates(500), "100,0,20,20,0");
    const outages = [{ from: 250, to: 1500 }];
    const around = listRates(flattenOutages(points, outages), { from: 0, to: 2000 }, 500, outages);
    check("an outage has no commits", around.map((one) => `${one.from}:${one.rate}`).join(), "0:200,250:0,500:0,1000:0,1500:40");
    data.gaps = [{ begin_ms: 1100, end_ms: 1900 }];
    check("a gap has no rate", rates(500), "100,0,0");
    Object.assign(data, { length_ms, gaps });
  };

  const checkOpening = () => {
    check("a report opens with its verdict", $("summary").querySelector("p").getBoundingClientRect().bottom < innerHeight, true);
    check("there the keys scroll", key("PageDown"), true);
    $("to-steps").click();
  };

  const checkReport = () => {
    const election = data.elections[1];
    const text = (id) => $(id).textContent;
    check("the split vote", text("elections").includes("Split vote: term 1 got no leader"), true);
    check("who voted for whom", /Votes for.*✓ itself.*✗ no: it has voted for itself/.test(text("elections")), true);
    check("the entries of each term", /Committed entries by termTermEntries2\d/.test(text("charts")), true);
    check("the next term", /n\d led term 2/.test(text("elections")), true);
    const led = listSpans().find((span) => span.role === "leader");
    check("a leader's time begins with its win", text("elections").includes(`led term 2 · ${moment(led.from)} · for`), true);
    check("its election began earlier", moment(election.candidates[0].begin_ms) !== moment(led.from), true);
    const frozen = [[1, 0, [2]], [3, 1, [1, 2]], [4, 0, [2]], [4, 0, []]].map(([ms, ...rest]) => ({ kind: "frozen", ms, rest }));
    const freezes = listFreezes([{ changes: frozen, film: { nodes: ["n1", "n2"], steps: [{ ms: 4 }] }, i: 0, ms: 14 }]);
    check("freezes are faults", freezes.map(Object.values).join(" "), "n2: frozen,11,14 all nodes: frozen,13,14");
    const healed = { kind: "network", ms: 9, say: "The network is whole again.", why: "", changes: [], film: films[0], i: 0 };
    allFaults.push({ text: "cut", begin_ms: 15, end_ms: null });
    check("a time without a leader quotes nothing from before it", describeGap({ from: 10, to: 20 }, [], [healed]), "Active faults: cut.");
    allFaults.push(...[19, 10, 11].map((begin_ms) => ({ text: `cut ${begin_ms}`, begin_ms, end_ms: null })));
    check("a short fault is counted", describeGap({ from: 10, to: 20 }, [], []), "Active faults: cut 10; cut 11; cut; 1 more.");
    allFaults.splice(-4);
    check("a proof names the start of its clock", describeProof({ text: "key 7", zero_us: data.zero_us + 1e7 }).includes(" 10.000 s "), true);
    const told = (ms, kind, ...more) => [[ms, "fact", kind, 1, 0, ...more], [ms, "say", kind, "Why."]];
    const run = (...events) => ({ nodes: ["n1", "n2", "n3"], quorum: 2, events: events.flat() });
    const answers = (ms) => readRecording(run(told(1, "start"), told(10, "busy"), told(20, "process"), told(20, "broken", ms)));
    check("wrong answers stand where they came", [5, 15, 25].map((ms) => `${answers(ms).failure} ${answers(ms).steps[answers(ms).failure].ms}`).join(), "2 10,2 15,3 25");
    check("a later picture says so", answers(5).steps[2].why, "Why. The last of these responses arrived 5 ms before this picture.");
    const rounds = [2, 3, 4, 5].flatMap((term) => [[term, "node", 1, "candidate", term, 1],
      ...term > 2 ? [[term, "again", ...term === 3 ? ["n1 times out again.", "Why."] : []]] : [], ...told(term, "ask")]);
    const folded = foldFilm(run([[0, "sides", [[1], [2, 3]]]], told(0, "network"), rounds, told(9, "network")));
    check("repeated timeouts are one step", folded.steps.map((one) => `${one.say} ${one.roles[0].term}`).join(), "network 0,ask 2,n1 times out again. 3,network 5");
    check("the last of them is shown", foldFilm(run([[0, "sides", [[1], [2, 3]]]], told(0, "network"), rounds)).steps.map((one) => one.roles[0].term).join(), "0,2,3,5");
    const shown = now.film;
    now.film = null; // As on the live page before its first answer.
    for (const id of ["play", "next", "back"]) $(id).onclick();
    now.film = shown;
    data.nodes.push({ id: "n99", spans: [[0, "follower"], [2, "paused"], [7, "follower"], [9, "down"]] });
    check("a pause has its end", [2, 8, 9].map((ms) => String(describeFailure([ms, "n99"]).end_ms)).join(), "7,undefined,null");
    data.nodes.pop();
    check("why there was no leader", /Split vote in term 1: n1 has 2, n2 has 2; a leader needs 3.*Then n\d led term 2/.test(text("leaderless")), true);
    [...document.querySelectorAll("#elections button")].filter((button) => button.textContent === "Replay")[1].click();
    check("the recording of the report", now.film.title, data.title);
    check("the step of an election", now.film.steps[now.goal].say.includes(`election for term ${election.term}`), true);
    check("the election plays", now.isPlaying, true);
  };

  const checkPaper = () => {
    show(films[0]);
    window.dispatchEvent(new Event("beforeprint"));
    const missing = films[0].steps.filter((one) => !$("frames").textContent.includes(one.say) || !$("frames").textContent.includes(one.why));
    check("steps that the storyboard lacks", missing.length, 0);
    if ($("lanes")?.children.length) {
      check("the width of the lanes on paper", $("lanes").viewBox.baseVal.width, 700);
      check("the checks precede the storyboard", Boolean($("checks").compareDocumentPosition($("frames")) & Node.DOCUMENT_POSITION_FOLLOWING), true);
    }
    check("closed lists", document.querySelectorAll("details:not([open]), .more").length, 0);
    window.dispatchEvent(new Event("afterprint"));
  };

  try {
    checkOpening();
    films.forEach(checkFilm);
    checkFailure();
    if (innerWidth === 1024) for (const run of [checkWayBack, checkKeys, checkMoves, checkKinds, checkSentences, checkRates, checkReport, checkPaper]) run();
  } catch (error) {
    results.push(`${innerWidth}x${innerHeight}: ${error.stack}`);
  }
  parent.document.getElementById("results").append(`${innerWidth}x${innerHeight}: ${checks} checks, ${results.length} failed\n`, ...results.slice(0, 20).map((line) => `${line}\n`));
}
