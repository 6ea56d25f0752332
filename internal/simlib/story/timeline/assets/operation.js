// The panel of the selected operation, and the verdict of its history.
//
// In this file, h is a history of client operations; historyData in history.go describes its fields. k is the index of
// an operation in h, and a mark is the index of a moment at which an operation is called, takes effect or ends. "The
// order" is the linearization that was found, and h.broken is the operation whose response no linearization explains.
// h.told is the reason for the verdict. h.with lists the operations that contradict each other, and h.against has them
// as a set. askedOf and answerOf return the texts of an operation's input and response.

// tellOperation fills the panel with the details of the selected operation.
function tellOperation(app) {
  const panel = document.getElementById("panel"), { model: m, history: h, op: k } = app;
  const title = make("h2", `${callerOf(h, k)} · an operation`);
  if (k === h.broken) title.className = "bad";
  panel.append(title, make("p", askedOf(h, k), { class: "what" }));
  if (k === h.broken) panel.append(make("p", h.told, { class: "bad" }));
  const list = [["response", answerOf(h, k)], ["called", momentOf(app, h.call[k])]];
  if (h.seen[k] >= 0) list.push(["took effect", momentOf(app, h.seen[k]) + " (known to the simulator)"]);
  list.push([h.ending[k] === RETURNED ? "returned" : "ended", h.end[k] >= 0 ? momentOf(app, h.end[k]) : "never"]);
  list.push(["in the order", placeInOrder(h, k)]);
  panel.append(facts(list));
  if (h.against.has(k) && h.with.length > 1) listOperations(app, panel, "these responses contradict each other", h.with, k);
  const at = h.ordered.indexOf(k);
  if (at >= 0) listOperations(app, panel, "the order found", h.ordered.slice(Math.max(0, at - 3), at + 4), k);
  const ends = [h.call[k], h.end[k]].filter(mark => mark >= 0).map(mark => h.events[mark]);
  listEvents(app, panel, "steps of its call and response", [...new Set(ends)]);
  if (k === h.broken) listChoices(app, panel);
}

function placeInOrder(h, k) {
  if (h.order[k]) return `number ${h.order[k]} of ${h.ordered.length}`;
  if (k === h.broken) return "none: its response is wrong";
  return h.ending[k] === RETURNED || h.ending[k] === OPEN ? "not in the order" : "did not happen";
}

function momentOf(app, mark) {
  const { model: m, history: h } = app, i = h.events[mark];
  return `${seconds(m.at[i], 9)}, step ${m.step[i]}`;
}

// listOperations lists operations as buttons that select them.
function listOperations(app, panel, title, operations, current = -1) {
  if (operations.length === 0) return;
  const { model: m, history: h } = app, list = make("ol", "");
  for (const k of operations.slice(0, MOST_LISTED)) {
    const item = make("li", ""), button = make("button", "");
    button.append(make("time", seconds(m.at[h.events[h.call[k]]]) + " "), `${callerOf(h, k)}: ${askedOf(h, k)}: ${answerOf(h, k)}`);
    button.onclick = () => app.showOperation(k);
    if (k === current) item.setAttribute("aria-current", "true");
    item.append(button);
    list.append(item);
  }
  const more = operations.length > MOST_LISTED ? ` (${MOST_LISTED} of ${operations.length})` : "";
  panel.append(make("h3", title + more), list);
}

// listHistories fills the selection of histories, if there are any.
function listHistories(app) {
  const all = app.model.histories, box = document.getElementById("history");
  document.getElementById("orders").hidden = all.length === 0;
  all.forEach((h, n) => box.append(make("option", h.verdict === "no order" ? "✗ " + h.name : h.name, { value: n })));
  box.onchange = () => {
    app.setView(app.view.folded ? "key" : "all");
  };
}

// tellVerdict shows whether the selected history is linearizable, and why.
function tellVerdict(app) {
  const h = app.history, line = document.getElementById("verdict");
  line.hidden = !h;
  if (!h) return;
  const isFailure = h.broken >= 0 && h.name === app.model.head.key; // the headline names it
  line.textContent = isFailure ? h.told : `history “${h.name}”: ${h.verdict ? h.verdict + "; " : ""}${h.told}`;
  line.className = h.verdict === "no order" ? "bad" : "";
  const button = document.getElementById("toOperation");
  button.disabled = h.count === 0;
  button.textContent = h.broken >= 0 ? "✗ operation" : "operation";
}

// stepOperation selects the next or previous operation in the order found. Operations outside it come last.
function stepOperation(app, by) {
  const { history: h } = app;
  if (!h || h.count === 0) return;
  const at = app.op >= 0 ? h.all.indexOf(app.op) + by : by > 0 ? 0 : h.all.length - 1;
  app.showOperation(h.all[Math.max(0, Math.min(h.all.length - 1, at))]);
}
