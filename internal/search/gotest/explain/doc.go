// Package explain turns a failing run of a Go test into a Finding. It reduces the run to the delays that matter, tries
// them with plain go test, and writes the report.
//
// An Explanation is a reduced failure, which Describe compares with a run that passes. To confirm the failure, each
// delay becomes a pause, which is a sleep in a copy of the source. An attempt is one combination of these sleeps that
// is tried. Group joins the findings that have one cause, and orders them by their Severity. Print writes their short
// or their long form.
//
// Not promised: that plain Go shows every failure. Sleeps cannot impose every order.
//
//simvet:outside it builds and runs programs
package explain
