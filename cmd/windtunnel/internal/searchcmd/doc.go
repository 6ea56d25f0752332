// Package searchcmd has the commands that search for failures and replay them: test and ops for ordinary Go code, and
// sim, replay, doctor, scenarios and vet for the simulator.
//
// Each command is a struct of flags with a Run method. A failure is written to a file from which it replays, with an
// HTML report beside it.
//
//simvet:outside it serves a command on a real machine
package searchcmd
