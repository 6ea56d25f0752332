// Package timeline draws a failed run over time: as a single page, and as files for other tools.
//
//	WritePage  a space-time diagram that opens from disk: no network, no framework, one file
//	Export     "chrome" for Perfetto and chrome://tracing, "shiviz" for ShiViz, "jsonl" for scripts,
//	           "porcupine" for the page of that checker
//
// The page of a shrunk failure first shows only the race: the choices that matter, the step in which the failure shows,
// and the events next to them, with a lane (a column) for each task that takes part. One click switches to a view of
// the key events, or of all events.
//
// Those two views have a lane for each node and for each of its tasks. Time runs downwards, one row per event.
// Messages are arrows from send to delivery; lost ones end in a cross. Crashes, pauses and faults are shaded
// for their duration, and a lane whose clock is off shows by how much. Non-default choices are diamonds where
// they took effect, with their description from the trace; those that matter, or that the failure file names,
// are filled. The events that led to the failure and rare events are shown; the others are folded. Pointing at
// an event shows what caused it, back to the start of the run.
//
// If histories were judged (check.Run.Linearizable), the selected one is drawn beside the nodes, on the same
// rows. It has a lane per client, a bar per operation from its call to its response, and a line through the
// moments at which the operations may have happened, in the order that package linear found. If no order
// explains every response, the first unexplained one is highlighted, with the operations that contradict it,
// as text and in the drawing. An operation that got no response has an open end, with a dot where the
// simulator observed its effect.
//
// A row is an event and not a unit of time: most of a run happens at a few instants, and the gaps between them
// are labelled.
//
// A timeline depends only on traces, lanes, causes and choices. All it knows about a World is the wording of
// its trace: "a → b ..." for a message, "begins: ..." and "ends: ..." for a fault, "boot", "crash", "stop",
// "exit 1", "pause" and "resume" for a node, and the text of a clock change. Any other text is an event without
// shading. The same failure always produces the same bytes.
//
// A page contains only the last 200,000 events of a longer run, and the last 50,000 operations of its
// histories, and says how many it omits. Exports are complete.
//
//simvet:outside it reports on runs that have ended
package timeline
