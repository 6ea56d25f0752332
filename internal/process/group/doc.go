// Package group has processes end with the one that started them: [Run] ends what a command leaves behind, and [Guard]
// what this process leaves behind. [GuardTempFolders] does that for its temporary folders.
//
// A test may start servers and forget them, or be killed before it can stop them. A search runs a test many hundred
// times: what each run leaves behind would add up until the machine is full.
//
// That needs process groups, which exist on Unix systems. Elsewhere, such processes outlive the one that started them.
//
//simvet:outside it runs other processes
package group
