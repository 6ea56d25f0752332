// Package probe changes Go source so that a run shows whether it has reached some lines. Each line keeps its number.
//
// A line within a branch counts as reached when the condition of that branch is evaluated. A passing run never gets to
// the t.Fatal of a check, and a fix may have turned a racing line into a rare case.
//
// The changed files are copies, which the go command reads through an overlay. A probe does not say how often its line
// was reached, or by which run.
//
//simvet:outside it reads and writes source files
package probe
