// The overview: a strip with the notable events of the whole run, and the part that is in view.
//
// app is the state of the page (see main.js), and app.ratio the number of device pixels per CSS pixel. ROW is the
// height of a row. In the mark of an event, NAMED means that it is a choice that matters to the failure, and NOTABLE
// that it is not folded away.

// stripLength returns the pixels of the timeline that the strip represents: all rows, but at least the view's height.
function stripLength(app) { return Math.max(app.rows.event.length * ROW, app.height, 1); }

// drawOverview draws the strip, with a frame around the part that is in view. It repaints the cached strip only after
// the layout has changed, because painting reads every event.
function drawOverview(app) {
  const canvas = app.overview, c = canvas.getContext("2d"), height = canvas.clientHeight;
  if (!app.strip || app.strip.height !== Math.round(height * app.ratio)) app.strip = paintStrip(app, height);
  canvas.width = app.strip.width;
  canvas.height = app.strip.height;
  c.drawImage(app.strip, 0, 0);
  c.scale(app.ratio, app.ratio);
  const whole = stripLength(app);
  c.strokeStyle = app.colours.accent;
  c.lineWidth = 1.5;
  c.strokeRect(1, app.scroller.scrollTop / whole * height + 1, 14, Math.max(6, app.height / whole * height - 2));
}

// paintStrip returns a canvas with a bar for each span of time, such as a fault. It has a tick for each lost message,
// each choice that matters, each search result, each operation that breaks a history, and the failure.
function paintStrip(app, height) {
  const { rows, model: m, colours } = app, canvas = document.createElement("canvas"), c = canvas.getContext("2d");
  canvas.width = Math.round(16 * app.ratio);
  canvas.height = Math.round(height * app.ratio);
  c.scale(app.ratio, app.ratio);
  const at = i => (rows.rowOf[i] + 0.5) * ROW / stripLength(app) * height;
  const tick = (i, colour, x, w, h) => { c.fillStyle = colour; c.fillRect(x, at(i) - h / 2, w, h); };
  c.globalAlpha = 0.5;
  for (const span of m.spans) {
    c.fillStyle = colours[span.kind];
    c.fillRect(1, at(span.from), 3, Math.max(2, (span.to < 0 ? height : at(span.to)) - at(span.from)));
  }
  c.globalAlpha = 1;
  for (const [, end, lost] of m.messages) if (lost) tick(end, colours.bad, 5, 4, 1.5);
  for (let i = 0; i < m.count; i++) if (m.mark[i] & NAMED && m.mark[i] & NOTABLE) tick(i, colours.choice, 5, 6, 2);
  for (const i of app.found) tick(i, colours.accent, 10, 5, 2);
  for (const h of m.histories) if (h.broken >= 0) tick(h.events[h.call[h.broken]], colours.bad, 8, 8, 3);
  if (m.head.failed >= 0) tick(m.head.failed, colours.bad, 0, 16, 4);
  return canvas;
}

// steerOverview scrolls to the position that is clicked in the strip.
function steerOverview(app) {
  const go = event => {
    const share = event.offsetY / app.overview.clientHeight;
    app.scroller.scrollTop = share * stripLength(app) - app.height / 2;
  };
  app.overview.onpointerdown = event => {
    app.overview.setPointerCapture(event.pointerId);
    go(event);
  };
  app.overview.onpointermove = event => { if (event.buttons) go(event); };
}
