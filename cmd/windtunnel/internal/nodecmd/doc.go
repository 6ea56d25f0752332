// Package nodecmd has the commands that run or administer the nodes of the control plane: up, gate, manager, worker,
// token and ledger.
//
// Each command is a struct of flags with a Run method. It puts a role of package core on the real network and clock,
// and stops it on an interrupt.
//
//simvet:outside it serves a command on a real machine
package nodecmd
