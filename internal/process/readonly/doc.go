// Package readonly starts a program that can have no side effects: it is ended by SIGSYS when it tries to change a file
// or to open a socket, and it can signal no other process. The programs that it starts have the same limits.
//
// It guards against accidents, and not against an attacker. Unlike package firewall, it asks no supervisor and imports
// little, so a user's test may link it.
//
//simvet:outside it runs other processes
package readonly
