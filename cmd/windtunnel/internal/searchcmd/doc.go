// Package searchcmd has the commands that search for failures and replay them: test and ops for ordinary Go code;
// sim, replay, doctor, scenarios and vet for the simulator; merge, verify and bisect for the findings of both.
//
// Each command is a struct of flags with a Run method. A failure is written to a file from which it replays, with an
// HTML report beside it.
//
//simvet:outside it serves a command on a real machine
package searchcmd
