// The visible rows of the timeline. Each is an event or a fold: one row that stands for consecutive minor events. m is
// the model of the trace, from model.js.

// makeRows returns the visible rows. view.hidden[kind] hides a kind of event. Choices that are not notable are hidden
// unless view.everyChoice is set. view.folded folds events that are not notable, view.opened holds the first events of
// open folds, and view.pinned the events that are always shown.
//
// In the result, event[row] is the index of an event, or -1-k for folds[k]. rowOf[i] is the row of event i.
function makeRows(m, view) {
  if (view.race) return makeRaceRows(m, view); // shows only the few events that explain the failure
  const event = [], folds = [], rowOf = new Int32Array(m.count);
  const canBeginFold = m.kinds.map(kind => !["step", "start", "end", "choice"].includes(kind));
  let fold = null;
  for (let i = 0; i < m.count; i++) {
    const kept = view.pinned.has(i) || !view.folded || (m.mark[i] & NOTABLE);
    if (isLeftOut({ model: m, view }, i) && !view.pinned.has(i)) {
      rowOf[i] = Math.max(0, event.length - 1);
      continue;
    }
    if (kept) {
      fold = null;
      rowOf[i] = event.length;
      event.push(i);
      continue;
    }
    // Steps, starts, ends and choices alone do not need a row.
    if (fold === null && !canBeginFold[m.kind[i]] && !view.opened.has(i)) {
      rowOf[i] = Math.max(0, event.length - 1);
      continue;
    }
    if (fold === null) {
      fold = { first: i, last: i, count: 0, open: view.opened.has(i) };
      if (!fold.open) {
        folds.push(fold);
        event.push(-folds.length);
      }
    }
    fold.last = i;
    fold.count++;
    if (fold.open) {
      rowOf[i] = event.length;
      event.push(i);
    } else {
      rowOf[i] = event.length - 1;
    }
  }
  return { event: Int32Array.from(event), folds, rowOf };
}

// foldAt returns the fold of a row, or null if the row is an event.
function foldAt(rows, row) {
  const e = rows.event[row];
  return e < 0 ? rows.folds[-e - 1] : null;
}

// foldText returns a summary of a fold.
function foldText(m, fold) {
  const nodes = new Map();
  for (let i = fold.first, left = 4000; i <= fold.last && left > 0; i++, left--) {
    const name = m.nodes[nodeOf(m, i)];
    nodes.set(name, (nodes.get(name) || 0) + 1);
  }
  const most = [...nodes].sort((a, b) => b[1] - a[1]).slice(0, 3).map(([name]) => name).join(", ");
  const took = m.at[fold.last] - m.at[fold.first];
  return `${fold.count} routine events${took ? ", " + duration(took) : ""}: ${most}${nodes.size > 3 ? " …" : ""}`;
}

// isShown reports whether an event has a row of its own.
function isShown(rows, i) { return rows.event[rows.rowOf[i]] === i; }

// nearestRow returns the row of an event, or the row before it if the event is not shown.
function nearestRow(rows, i) { return rows.rowOf[Math.max(0, Math.min(i, rows.rowOf.length - 1))]; }
