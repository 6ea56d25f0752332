// Package doctor explains why one seed had two different traces.
//
//	Case       a scenario, a seed, and how to start this program again
//	Diagnose   runs the seed repeatedly: here, in two equal new processes, and in one with other settings of
//	           the Go runtime
//	Diagnosis  the first event that differs, the cause or a candidate with its position in the code, and the evidence
//
// The doctor names a cause only if runs have shown it. They can do that in two ways:
//
//	the pattern     which runs agree. If the first, second, ... run of one process agree with those of
//	                another, but not with each other, state is carried over from run to run
//	a control       in a new process, crypto/rand is seeded. If that seed then decides the trace, crypto/rand is the
//	                cause, even if a dependency reads it
//
// Otherwise it looks for a candidate, which may be unrelated:
//
//	the code        what the linter simvet finds in the functions on the stack at the first difference, in the
//	                functions that they call, and in the package variables that they use; the nearest finding counts
//	the goroutines  goroutines that the packages on that stack start during the run, other than its tasks
//
// The stack of an event is the stack of the code that caused it. For a task's step, that is the code that parked or
// woke the task, because it decided when the step happens.
//
// The doctor also examines packages that are called on the way to the event, at most a dozen, including
// dependencies.
//
// The doctor sees only what a trace shows. If the cause is something that simvet does not know, or that an
// annotation allows, the doctor reports only the pattern and the position, and says so. It reads the source
// code: if the source has changed since the program was built, it reports only the position.
//
//simvet:outside it runs Worlds in several processes
package doctor
