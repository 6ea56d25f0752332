// Package explain turns a failing run of a Go test into a Finding. It reduces the run to the delays that matter, tries
// them with plain go test, and writes the report.
//
//simvet:outside it builds and runs programs
package explain
