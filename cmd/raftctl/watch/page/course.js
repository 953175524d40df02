/* -- the course: each recording is a lesson with questions ---------------------------------------------------------- */
/* global $, add, entry, films, jump, lastStep, now, show, step */

function openLesson(film) {
  show(film, 0);
  $("player").scrollIntoView();
  $("next").focus({ preventScroll: true });
}

function goToQuestions() {
  $("lesson").scrollIntoView();
  $("questions").querySelector("summary").focus({ preventScroll: true });
}

function showLesson() {
  const { film } = now;
  const number = films.indexOf(film) + 1;
  $("asked").textContent = `Questions: ${film.title}`;
  $("questions").replaceChildren();
  for (const [question, answer] of Object.entries(film.questions)) {
    const details = add($("questions"), "details");
    add(details, "summary", question);
    add(details, "p", answer);
  }
  $("command").textContent = `raftctl lab ${number}`;
  $("task").textContent = film.task;
  $("onward").hidden = number === films.length;
  $("onward").textContent = `Next lesson: ${films[number]?.title}`;
  $("onward").onclick = () => openLesson(films[number]);
  $("lessons").replaceChildren();
  films.forEach((one, i) => {
    const link = Object.assign(add(add($("lessons"), "li"), "a", one.title), { href: `#${i + 1}.1` });
    link.onclick = (event) => { event.preventDefault(); openLesson(one); };
    if (one === film) link.setAttribute("aria-current", "page");
  });
}

$("legend").insertAdjacentHTML("afterbegin", `<dt><svg width="156" height="52" viewBox="0 0 156 52">${entry(26, 26, 50, "x=1", 2, { unit: "term 2" })}` +
  `${entry(78, 26, 50, "–", 3, { unit: "term 3" })}${entry(130, 26, 50, "M", 3, { unit: "term 3" })}</svg></dt>` +
  "<dd>An entry with a client’s write, an empty entry, and an entry with the list of members. " +
  "“state x=1” beside a node is what its state machine has.</dd>");
$("more").before($("lesson"));
$("light").before(Object.assign(document.createElement("button"), { id: "ask", textContent: "Questions", onclick: goToQuestions }));
$("again").onclick = () => { jump(0); $("player").scrollIntoView(); };
// After the last step come the questions.
$("next").onclick = () => now.goal === lastStep() ? goToQuestions() : step(1);
document.addEventListener("keydown", (event) => {
  const isOnward = event.key === "ArrowRight" || event.key === "PageDown";
  if (isOnward && now.at === lastStep() && !event.repeat && scrollY < innerHeight / 2) goToQuestions();
}, { capture: true });
document.addEventListener("film", showLesson);
showLesson();
