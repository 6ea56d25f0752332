// The panel: details of the selected event. Here m is the model of the trace (see decode in model.js), and i and j are
// indexes of events. m.mark has bits for each event: LED if it has led to the failure, NAMED if it is a choice in the
// failure file, NOTABLE if it is not folded away, and DIFFERS if it is the first difference from a passing run.
// m.head.matters is a text that says how many choices shrinking has left. make creates an HTML element.

const MOST_LISTED = 25;

// tellPanel fills the panel with the details of the selected operation or event.
function tellPanel(app) {
  const panel = document.getElementById("panel"), { model: m, focus: i } = app;
  panel.replaceChildren();
  if (app.op >= 0) return tellOperation(app);
  if (i < 0) return panel.append(make("p", "Point at an event, or press an arrow key, to see its details."));
  const kind = m.kinds[m.kind[i]];
  const title = make("h2", `${m.lanes[m.lane[i]].name} · ${kindWords[kind] || kind}`);
  if (kind === "fail" || kind === "drop") title.className = "bad";
  panel.append(title);
  if (textOf(m, i)) panel.append(make("p", textOf(m, i), { class: "what" }));
  panel.append(facts(factsOf(m, i)));
  listEvents(app, panel, "this message", messageEvents(m, i), i);
  if (app.history) listOperations(app, panel, "operations called or ended in this step", app.history.at.get(i) || []);
  listEvents(app, panel, "choices of the simulator for it", m.choicesOf.get(i) || []);
  if (m.decidedBy.has(i)) listEvents(app, panel, "the event it affects", [m.decidedBy.get(i)]);
  if (i === m.head.failed) listChoices(app, panel);
  const past = pastOf(m, i).slice(1).filter(j => m.kind[j] !== m.is.step || !isRepeatedStep(m, j));
  listEvents(app, panel, "causes, latest first", past);
  listEvents(app, panel, "effects", [...effectsOf(m, i)]);
  listEvents(app, panel, `all of step ${m.step[i]}`, sameStep(m, i), i);
}

const kindWords = {
  step: "a task continues", start: "a task starts", end: "a task ends", note: "a recorded fact", log: "a log line",
  send: "a message is sent", deliver: "a message is delivered", drop: "a message is lost", fault: "a fault",
  node: "the node", clock: "its clock", world: "outside the nodes", fail: "the failure", choice: "a non-default choice",
};

// listChoices lists the choices that the failure needs, or else the choices in the failure file, the latest first.
function listChoices(app, panel) {
  const { model: m } = app, [list, count] = namedChoices(m);
  const all = m.head.matters ? m.head.matters.replace(/:$/, "") : "choices in the failure file";
  listEvents(app, panel, list.length === count ? all : `notable ones of the ${count} choices in the failure file`, list.reverse());
}

// namedChoices returns those choices of the failure file that the page does not fold away (NOTABLE), and the number of
// all choices in the file.
function namedChoices(m) {
  const list = [];
  let count = 0;
  for (let i = 0; i < m.count; i++) {
    if (!(m.mark[i] & NAMED)) continue;
    count++;
    if (m.mark[i] & NOTABLE) list.push(i);
  }
  return [list, count];
}

// factsOf returns the details of an event, as pairs of a name and a value.
function factsOf(m, i) {
  const node = nodeOf(m, i), list = [["time", seconds(m.at[i], 9)], ["step", String(m.step[i])]];
  const clock = clockOf(m, node, i);
  if (clock) list.push(["clocks", clockText(clock) || "correct"]);
  for (const span of spansAt(m, node, i)) list.push([span.kind === "fault" ? "fault" : "node is", span.kind === "fault" ? span.text : span.kind]);
  const text = textOf(m, i);
  for (const key of m.keysOf.get(i) || []) list.push(["choice", key]);
  for (const [, key, , quoted, plain] of text.matchAll(/(?:^|[\s,])([\w.]+)=("((?:[^"\\]|\\.)*)"|[^\s,]+)/g)) {
    if (m.kinds[m.kind[i]] !== "choice") list.push([key, quoted ?? plain ?? text.split(key + "=")[1].split(/[\s,]/)[0]]);
  }
  if (m.mark[i] & DIFFERS) list.push(["", "the first event that differs from the closest passing run"]);
  if (m.mark[i] & LED) list.push(["", "part of the causes of the failure"]);
  if (m.mark[i] & NAMED) list.push(["", m.head.matters ? "a choice that matters for the failure" : "a choice in the failure file"]);
  return list;
}

// facts renders pairs of a name and a value as a definition list.
function facts(list) {
  const element = make("dl", "");
  for (const [name, value] of list) element.append(make("dt", name), make("dd", value));
  return element;
}

// messageEvents returns the send, delivery and loss events of an event's message. A message is [send event, end event
// or -1, lost]. m.sentBy and m.endedBy look messages up by these events.
function messageEvents(m, i) {
  const own = m.endedBy.get(i), send = own ? own[0] : m.sentBy.has(i) ? i : -1;
  if (send < 0) return [];
  return [send, ...m.sentBy.get(send).map(message => message[1]).filter(end => end >= 0)];
}

// sameStep returns the events in the step of event i, without choices. The list is empty if there is only one.
function sameStep(m, i) {
  let first = i, last = i;
  while (first > 0 && m.step[first - 1] === m.step[i] && i - first < 200) first--;
  while (last + 1 < m.count && m.step[last + 1] === m.step[i] && last - i < 200) last++;
  const list = [];
  for (let j = first; j <= last; j++) if (m.kinds[m.kind[j]] !== "choice") list.push(j);
  return list.length > 1 ? list : [];
}

// listEvents lists events as buttons that select them.
function listEvents(app, panel, title, events, current = -1) {
  if (events.length === 0) return;
  const { model: m } = app, list = make("ol", "");
  const from = current >= 0 ? Math.max(0, events.indexOf(current) - MOST_LISTED / 2 | 0) : 0;
  const shown = events.slice(from, from + MOST_LISTED);
  for (const j of shown) {
    const item = make("li", ""), button = make("button", "");
    button.append(make("time", seconds(m.at[j]) + " "), `${m.lanes[m.lane[j]].name}: ${words(m, j)}`);
    button.onclick = () => app.show(j);
    if (j === current) item.setAttribute("aria-current", "true");
    item.append(button);
    list.append(item);
  }
  panel.append(make("h3", title + (events.length > shown.length ? ` (${shown.length} of ${events.length})` : "")), list);
}

// words returns a short description of an event.
function words(m, i) {
  const kind = m.kinds[m.kind[i]], text = textOf(m, i);
  switch (kind) {
    case "step": return stepText(m, i);
    case "start": case "end": return kind + "s";
    case "note": return text;
    case "log": return `logged: ${logged(text)}`;
    case "deliver": return `received ${text}`;
    case "drop": return `lost: ${text}`;
    case "choice": return text;
    default: return `${kind} ${text}`;
  }
}

// saidOf returns an event's text for screen readers.
function saidOf(m, i) {
  return `${seconds(m.at[i])}, ${m.lanes[m.lane[i]].name}, ${words(m, i)}${m.mark[i] & LED ? ", part of the causes of the failure" : ""}`;
}
