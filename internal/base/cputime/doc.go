// Package cputime reads how much CPU time this process has used.
//
// On a busy machine, CPU time says more than real time about how much work was done. The reports of a search show it,
// and shrinking uses it to extend its time limit on a busy machine.
//
// It is known only on Unix systems. It includes the work of all goroutines, not only the caller's.
//
//simvet:outside it asks the operating system
package cputime
