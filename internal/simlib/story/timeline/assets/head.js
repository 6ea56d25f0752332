// The page's header and the help dialog.

// tellHead fills the page's header. m is the model of the run, which the function decode makes from the page's data.
function tellHead(m) {
  const h = m.head, byID = id => document.getElementById(id);
  const by = h.who ? `, by ${h.who}` : "";
  byID("headline").textContent = `${h.invariant ? `invariant “${h.key}” broken` : `failed: ${h.key}`} at step ${h.step}, ${seconds(h.at)}${by}`;
  byID("message").textContent = h.message;
  if (h.matters) fillNeededChoices(m, byID("matters"));
  byID("source").hidden = !h.source;
  byID("lines").textContent = h.source || "";
  byID("origin").textContent = `${h.scenario}: ${h.origin}`;
  // make(tag, text) creates an element. h.drawn has the settings that the run has drawn.
  const list = byID("facts"), add = (name, value) => list.append(make("dt", name), typeof value === "string" ? make("dd", value) : value);
  if (h.replay) add("replay", replayLine(h.replay));
  add("faults", h.faults.length ? h.faults.join("; ") : "none");
  for (const [name, value] of h.drawn) add(name, value);
  add("events", `${m.count}${h.omitted ? ` (the last of ${m.count + h.omitted})` : ""}`);
  add("built with", h.build);
  add("trace", h.trace);
  if (h.stack) {
    const stack = make("dd", "");
    stack.append(make("pre", h.stack));
    add("stack", stack);
  }
}

// fillNeededChoices lists the choices that the failure needs. The latest choice comes first, because it is closest to
// the failure. m.head.matters says how many choices shrinking has left, and namedChoices finds their events. Choices
// before the first step are the run's settings; if there are more than two, only their number is shown.
function fillNeededChoices(m, line) {
  const said = i => m.lanes[m.lane[i]].name === "world" ? textOf(m, i).replace(/^drawn: /, "") : `${m.lanes[m.lane[i]].name} ${textOf(m, i)}`;
  const all = namedChoices(m)[0].reverse(), timed = all.filter(i => m.step[i] > 0), settings = all.length - timed.length;
  const texts = settings > 2 ? [...timed.map(said), `${settings} settings`] : all.map(said);
  line.textContent = line.title = `${m.head.matters} ${texts.join("; ")}`;
  line.hidden = false;
}

function replayLine(text) {
  const line = make("dd", ""), copy = make("button", "copy");
  copy.setAttribute("aria-label", "Copy the replay command");
  copy.onclick = async () => {
    try {
      await navigator.clipboard.writeText(text);
      copy.textContent = "copied";
    } catch {
      getSelection().selectAllChildren(line.firstChild);
    }
  };
  line.append(make("code", text), " ", copy);
  return line;
}

const KEYS = [
  ["↑ ↓", "previous, next event"], ["← →", "its cause, its first effect"], ["PgUp PgDn", "one page up, down"],
  ["Home End", "first, last event"], ["e", "the failure"], ["Enter", "show or hide the routine events here"],
  ["h", "the operation with the wrong response, or the first one"], ["o O", "next, previous operation in the order found"],
  ["r", "only the race"], ["f", "key events or all events"], ["/", "search; n and N go to the next and previous match"],
  ["Esc", "leave search or help; clear the selection"], ["?", "this help"],
];

// SIGNS has the legend: each kind of symbol on the timeline, with its meaning.
const SIGNS = [
  ["fail", "the failure"], ["choice", "a non-default choice of the simulator; filled: it matters for the failure"],
  ["note", "the program recorded a fact"], ["send", "a message is sent"], ["deliver", "a message is delivered"], ["drop", "a message is lost"],
  ["fault", "a fault begins or ends"], ["node", "a node boots, crashes, stops or pauses"], ["clock", "a clock is changed"],
  ["log", "a log line"], ["world", "an event outside the nodes"], ["step", "a task continues"],
  ["start", "a task starts"], ["end", "a task ends"],
];

function fillHelp(app) {
  const help = document.getElementById("help"), keys = make("dl", ""), signs = make("dl", "");
  help.replaceChildren();
  for (const [key, what] of KEYS) {
    const name = make("dt", "");
    name.append(make("kbd", key));
    keys.append(name, make("dd", what));
  }
  for (const [kind, what] of SIGNS) {
    const name = make("dt", ""), canvas = document.createElement("canvas");
    canvas.width = canvas.height = 22 * app.ratio;
    canvas.style.width = canvas.style.height = "22px";
    const c = canvas.getContext("2d");
    c.scale(app.ratio, app.ratio);
    sign(c, app.colours, kind, 11, 11, NAMED); // draws the symbol; NAMED marks a choice that matters
    name.append(canvas);
    signs.append(name, make("dd", what));
  }
  const shading = make("p", "Hatched areas: diagonal lines are a fault, crossed lines a node that is down, horizontal lines a paused node. " +
    "A dotted line beside a lane: the node's clock is wrong. The line at the left is green until the failure. " +
    "Blue lines lead to the causes of the selected event. Click a node's name to show its tasks as lanes.");
  const history = make("p", "If the run checked a history, it is at the right. Each bar is an operation, from its call to its response. The line and the " +
    "numbers show an order in which the operations can have taken effect. If no order explains all responses, ✗ marks the first " +
    "response that is wrong, and frames mark the operations that contradict it. Dashed bars are not in the order, or did not happen. " +
    "A dotted line beside a lane: an operation got no response; it may have taken effect at any later time, or never.");
  const close = make("button", "close");
  close.onclick = () => help.close();
  close.className = "close";
  help.append(close, make("h2", "Keys"), keys, make("h2", "Symbols"), signs, shading, history);
}
