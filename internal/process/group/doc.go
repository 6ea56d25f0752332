// Package group makes processes end with the process that started them: [Run] kills the processes that a command
// leaves behind, and [Guard] kills a command when this process ends. [TempName] and [NewTempPath] name this process's
// temporary folders, so that package leftovers can find them.
//
// A test may start servers and forget them, or be killed before it can stop them. A search runs a test hundreds of
// times: what each run leaves behind would add up until the machine is full.
//
// The package needs process groups, which exist on Unix systems. Elsewhere, leftover processes keep running.
//
//simvet:outside it runs other processes
package group
