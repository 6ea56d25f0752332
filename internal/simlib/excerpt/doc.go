// Package excerpt selects the operations of a history that a report shows beside a contradiction.
//
// A contradiction of package linear is minimal: it has only the operations that prove a response wrong. An operation
// is concurrent with that response's operation if neither had ended when the other was called. The selection is a
// heuristic: it does not promise that the cause of the bug is among them.
//
//simvet:outside it reports on runs that have ended
package excerpt
