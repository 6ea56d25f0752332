// Package cputime reads how much CPU time this process has used.
//
// On a busy machine, CPU time says more than real time about how much work was done. Reports of shards give it, and
// shrinking extends its time limit by it.
//
// It is known only on Unix systems. It includes the work of all goroutines, not only the caller's.
//
//simvet:outside it asks the operating system
package cputime
