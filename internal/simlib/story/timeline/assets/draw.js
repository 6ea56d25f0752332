// This file draws the timeline on a canvas. Only the rows in view are drawn, whatever the length of the run. A lane is
// the column of a node or a task, and a fold is a row that stands for several hidden events.

let ROW = 20; // the height of a row; the race view, which shows only the events of a race, has fewer and taller rows

function readColours() {
  const style = getComputedStyle(document.documentElement), colours = {};
  for (const name of ["ground", "raised", "text", "faint", "line", "rail", "accent", "focus", "bad", "bad-ground", "message",
    "note", "choice", "choice-ground", "clock", "fault", "down", "paused", "stopping", "match", "op", "op-ground"]) {
    colours[name] = style.getPropertyValue("--" + name).trim();
  }
  return colours;
}

// draw draws the visible rows. The other functions get its state s, which has the canvas context c, the model m of the
// run, and the horizontal layout place. place.block is the area of the clients' history. drawTies connects an operation
// of that history with its events, and drawGutter writes the times.
function draw(app) {
  const { model: m, rows, place, view, scroller, context: c } = app;
  const top = scroller.scrollTop, width = app.width, height = app.height;
  const first = Math.max(0, Math.floor(top / ROW)), last = Math.min(rows.event.length - 1, Math.ceil((top + height) / ROW));
  const s = {
    app, m, rows, place, view, c, first, last, width, height, colours: app.colours, left: scroller.scrollLeft,
    room: place.block ? Math.min(width, place.block.left - scroller.scrollLeft) : width,
    y: row => row * ROW - top + ROW / 2, x: lane => place.x[lane] - scroller.scrollLeft,
  };
  c.setTransform(app.ratio, 0, 0, app.ratio, 0, 0);
  c.fillStyle = s.colours.ground;
  c.fillRect(0, 0, width, height);
  if (last < first) return;
  drawBands(s);
  drawSpans(s);
  if (view.race) drawDelays(s);
  drawLaneLines(s);
  drawClocks(s);
  drawMessages(s);
  drawPast(s);
  drawTies(s);
  for (let row = first; row <= last; row++) drawRow(s, row);
  drawHistory(s);
  drawGutter(s);
}

// drawBands colours whole rows: the failure, the focus, the row under the pointer, the search results.
function drawBands(s) {
  const { c, m, app, rows, colours, width } = s;
  const band = (row, colour) => {
    if (row < s.first || row > s.last) return;
    c.fillStyle = colour;
    c.fillRect(0, s.y(row) - ROW / 2, width, ROW);
  };
  for (let row = s.first; row <= s.last; row++) {
    const e = rows.event[row];
    if (e >= 0 && app.found.has(e)) band(row, colours.match);
  }
  if (app.hover >= 0) band(app.hover, colours.raised);
  if (app.focus >= 0) band(rows.rowOf[app.focus], colours.focus);
  band(failedRow(s), colours["bad-ground"]);
}

// failedRow returns the row at which the run has failed. In the view of the race, that is the event m.head.anchor,
// which may be a wrong response.
function failedRow({ m, rows, view }) {
  const event = view.race ? m.head.anchor : m.head.failed;
  return event >= 0 ? rows.rowOf[event] : rows.event.length + 1;
}

// drawSpans shades spans: the whole column of a node that is down, paused or stopping, each with its own
// pattern, and a strip at the edge of the column for a fault.
function drawSpans(s) {
  const { c, m, rows, place } = s;
  const strips = new Map();
  for (const span of m.spans) {
    const from = rows.rowOf[span.from], to = span.to < 0 ? rows.event.length : rows.rowOf[span.to];
    if (to < s.first || from > s.last + 1 || to === from) continue;
    const y0 = Math.max(-ROW, s.y(from)), y1 = Math.min(s.height + ROW, s.y(to));
    for (const n of span.nodes) {
      const node = place.nodes[n], isFault = span.kind === "fault";
      if (node.hidden) continue;
      const nth = isFault ? (strips.get(n) || 0) : 0;
      if (isFault) strips.set(n, nth + 1);
      const x = node.left - s.left + (isFault ? 2 + nth % 3 * 13 : 0), w = isFault ? 12 : node.size - 4;
      c.save();
      c.beginPath();
      c.rect(x, y0, w, y1 - y0);
      c.clip();
      shade(s, span.kind, x, y0, w, y1 - y0, s.y(from));
      c.restore();
      alongside(s, spanName(span), x + (isFault ? 6 : node.size - 12), y0, y1, s.colours[span.kind]);
    }
  }
}

// spanName returns the label of a span: for a fault its kind, without targets and times.
function spanName(span) { return span.kind === "fault" ? span.text.split(":")[0] : span.kind; }

// shade fills a rectangle with the pattern of a kind of span. The pattern is aligned with the y coordinate anchor.
function shade(s, kind, x, y, w, h, anchor) {
  const { c } = s;
  c.globalAlpha = 0.14;
  c.fillStyle = s.colours[kind];
  c.fillRect(x, y, w, h);
  c.globalAlpha = 0.5;
  c.strokeStyle = s.colours[kind];
  c.lineWidth = 1;
  c.beginPath();
  const step = kind === "down" ? 10 : kind === "paused" ? 12 : 8;
  const phase = ((anchor - y) % step + step) % step - step;
  for (let at = y + phase - w; at < y + h + w; at += step) {
    if (kind === "paused") { // horizontal lines, because time does not advance
      c.moveTo(x, at); c.lineTo(x + w, at);
      continue;
    }
    c.moveTo(x, at + w); c.lineTo(x + w, at);
    if (kind === "down") { c.moveTo(x, at); c.lineTo(x + w, at + w); }
  }
  c.stroke();
  c.globalAlpha = 1;
}

// alongside writes a text downwards in the visible part of a span, if there is room.
function alongside(s, text, x, y0, y1, colour) {
  const { c } = s;
  const from = Math.max(y0, 0) + 6, room = Math.min(y1, s.height) - from - 4;
  if (room < 34) return;
  c.save();
  c.translate(x, from);
  c.rotate(Math.PI / 2);
  c.font = "600 10px system-ui, sans-serif";
  c.textAlign = "left";
  c.textBaseline = "middle";
  halo(s, fit(c, text, room), 0, 0, colour);
  c.restore();
}

// halo writes a text with an outline in the background colour.
function halo(s, text, x, y, colour) {
  s.c.lineWidth = 3.5;
  s.c.lineJoin = "round";
  s.c.strokeStyle = s.colours.ground;
  s.c.strokeText(text, x, y);
  s.c.fillStyle = colour;
  s.c.fillText(text, x, y);
}

// fit shortens a text to a width.
function fit(c, text, width) {
  const size = c.measureText(text).width;
  if (size <= width) return text;
  let kept = Math.floor(text.length * width / size);
  while (kept > 1 && c.measureText(text.slice(0, kept) + "…").width > width) kept--;
  return kept < 2 ? "" : text.slice(0, kept) + "…";
}

function drawLaneLines(s) {
  const { c, place, colours } = s;
  const line = (x, weight, colour) => {
    c.strokeStyle = colour;
    c.lineWidth = weight;
    c.beginPath();
    c.moveTo(Math.round(x) + 0.5, 0);
    c.lineTo(Math.round(x) + 0.5, Math.min(s.height, s.y(s.rows.event.length)));
    c.stroke();
  };
  for (const node of place.nodes) {
    if (s.view.race) {
      for (const lane of node.tasks) line(s.x(lane), 1.5, colours.rail);
      continue;
    }
    line(node.left - s.left - 1, 1, colours.line);
    if (node.isWide) for (const lane of node.tasks) line(s.x(lane), 1, colours.line);
    line(node.centre - s.left, 1.5, colours.rail);
  }
}

// drawClocks draws the offset of a node's wall clock beside its lane: to the right if the clock is ahead.
function drawClocks(s) {
  const { c, m, rows, place, colours } = s;
  for (const [k, clock] of m.clocks.entries()) {
    const [at, n] = clock;
    if (place.nodes[n].hidden) continue;
    const next = m.clocks.slice(k + 1).find(later => later[1] === n);
    const from = rows.rowOf[at], to = next ? rows.rowOf[next[0]] : rows.event.length;
    const shown = clockOf(m, n, Math.max(at, eventAt(s, s.first)));
    if (to < s.first || from > s.last || (Math.abs(shown.offset) < 1e3 && !shown.wallPPM && !shown.steadyPPM)) continue;
    const y0 = Math.max(0, s.y(from)), y1 = Math.min(s.height, s.y(to));
    const far = Math.sign(shown.offset || shown.wallPPM || shown.steadyPPM) * (5 + Math.min(15, 2.5 * Math.log10(1 + Math.abs(shown.offset) / 1e5)));
    const x = place.nodes[n].centre - s.left + far;
    c.strokeStyle = colours.clock;
    c.lineWidth = 1.5;
    c.setLineDash([2, 3]);
    c.beginPath();
    c.moveTo(x, y0);
    c.lineTo(x, y1);
    c.stroke();
    c.setLineDash([]);
    alongside(s, clockText(shown), x + Math.sign(far) * 8, y0, y1, colours.clock);
  }
}

function clockText(clock) {
  const words = [];
  if (Math.abs(clock.offset) >= 1e3) words.push("wall clock " + signed(clock.offset));
  if (clock.wallPPM) words.push(`wall clock fast by ${clock.wallPPM} ppm`);
  if (clock.steadyPPM) words.push(`monotonic clock fast by ${clock.steadyPPM} ppm`);
  return words.join(", ");
}

// eventAt returns the event of a row, or the first event of a fold.
function eventAt(s, row) {
  const e = s.rows.event[Math.min(row, s.rows.event.length - 1)];
  return e < 0 ? s.rows.folds[-e - 1].first : e;
}

// drawMessages draws the messages in view. m.blocks lists the messages in transit for every BLOCK events. A message may
// be in several blocks, so it is stamped with the number of this drawing, and drawn only once.
function drawMessages(s) {
  const { m, rows, app } = s;
  const lastFold = foldAt(rows, s.last), lastEvent = lastFold ? lastFold.last : rows.event[s.last];
  const stamp = ++app.stamp;
  for (let b = eventAt(s, s.first) / BLOCK | 0; b <= (lastEvent / BLOCK | 0); b++) {
    for (const message of m.blocks[b] || []) {
      if (message[3] === stamp) continue;
      message[3] = stamp;
      const [send, end, lost] = message;
      const from = rows.rowOf[send], to = end < 0 ? from + 1 : rows.rowOf[end];
      if (to < s.first || from > s.last || from === to && end >= 0) continue;
      const near = isShown(rows, send), far = end >= 0 && isShown(rows, end);
      if (s.view.race ? !near || !far : !near && !far) continue;
      drawMessage(s, send, end, lost, from, to, near);
    }
  }
}

// drawMessage draws the arrow from the event send to the event end, which is negative if the message is still in
// flight. from and to are their rows, and near says whether the event send is shown.
function drawMessage(s, send, end, lost, from, to, near) {
  const { c, m, app, colours } = s;
  const x0 = s.x(m.lane[send]), y0 = s.y(from), marked = end >= 0 && app.past.has(end) && app.past.has(send);
  const x1 = end < 0 ? x0 + 14 : s.x(m.lane[end]), y1 = s.y(to) - (end < 0 ? ROW / 2 : 0);
  c.strokeStyle = c.fillStyle = lost ? colours.bad : marked ? colours.accent : colours.message;
  c.lineWidth = marked ? 2.5 : 1.2;
  c.globalAlpha = marked || lost || app.past.size === 0 ? 1 : 0.5;
  c.setLineDash(lost ? [5, 4] : near ? [] : [1, 3]);
  c.beginPath();
  c.moveTo(x0, y0);
  c.lineTo(x1, y1);
  c.stroke();
  c.setLineDash([]);
  if (end < 0) c.fillText("…", x1 + 2, y1);
  else if (!lost) arrowHead(c, x0, y0, x1, y1, marked ? 9 : 7);
  c.globalAlpha = 1;
}

function arrowHead(c, x0, y0, x1, y1, size) {
  const angle = Math.atan2(y1 - y0, x1 - x0);
  const tipX = x1 - 4 * Math.cos(angle), tipY = y1 - 4 * Math.sin(angle);
  c.beginPath();
  c.moveTo(tipX, tipY);
  c.lineTo(tipX - size * Math.cos(angle - 0.4), tipY - size * Math.sin(angle - 0.4));
  c.lineTo(tipX - size * Math.cos(angle + 0.4), tipY - size * Math.sin(angle + 0.4));
  c.fill();
}

// drawPast connects the causes of the event in focus.
function drawPast(s) {
  const { c, m, app, rows, colours } = s;
  c.strokeStyle = colours.accent;
  c.lineWidth = 2.5;
  for (const i of app.past) {
    let cause = m.cause[i];
    if (s.view.race) { // hidden events have no lane
      if (!isShown(rows, i)) continue;
      while (cause >= 0 && !isShown(rows, cause) && nodeOf(m, cause) === nodeOf(m, i)) cause = m.cause[cause];
      if (cause >= 0 && (!isShown(rows, cause) || m.kind[i] === m.is.deliver)) continue;
    }
    if (cause < 0 || m.kind[i] === m.is.drop) continue; // a lost message has its own line
    const to = rows.rowOf[i], from = rows.rowOf[cause];
    if (to < s.first) break; // sorted with the latest first
    if (from > s.last) continue;
    c.beginPath();
    c.moveTo(s.x(m.lane[cause]), s.y(from));
    c.lineTo(s.x(m.lane[i]), s.y(to));
    c.stroke();
  }
}
