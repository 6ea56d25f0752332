// Package topo names the nodes of a scenario's cluster, and says which of them there are.
//
// The gates are "g1", "g2" and so on, the ledger that they share is "l1", the managers are "m-a" and "m-b", their
// standbys "m-a2", the workers "w-a1", and the clients "c1". Numbers in arguments count from 0. The names are in
// recorded failures, so they do not change.
package topo

import (
	"strconv"
	"strings"
)

// The nodes of which a cluster has at most one.
const (
	Gate   = "g1" // the only gate, or the first of several
	Ledger = "l1" // the ledger that several gates share
	Prober = "c0" // the client that submits a last job after the faults, to probe that the cluster works
)

// Rogue is the datacenter of the Byzantine node, which poses as a manager and its worker, and sends invalid messages.
const Rogue = "dc-x"

// GateNumber names one of several gates.
func GateNumber(i int) string { return "g" + strconv.Itoa(i+1) }

// IsGate reports whether a node is a gate.
func IsGate(node string) bool { return len(node) > 1 && node[0] == 'g' }

// IsManager reports whether a node is a manager, or a standby of one.
func IsManager(node string) bool { return strings.HasPrefix(node, "m-") }

// IsWorker reports whether a node is a worker.
func IsWorker(node string) bool { return strings.HasPrefix(node, "w-") }

// IsClient reports whether a node is a client.
func IsClient(node string) bool { return strings.HasPrefix(node, "c") }

// Datacenter names a datacenter.
func Datacenter(dc int) string { return "dc-" + string(rune('a'+dc)) }

// Manager names the first manager of a datacenter.
func Manager(dc int) string { return ManagerOf(Datacenter(dc)) }

// ManagerOf is Manager for the name of a datacenter.
func ManagerOf(datacenter string) string { return "m-" + strings.TrimPrefix(datacenter, "dc-") }

// Standby names a further manager of a datacenter.
func Standby(dc, i int) string { return Manager(dc) + strconv.Itoa(i+2) }

// Worker names a worker of a datacenter.
func Worker(dc, i int) string { return "w-" + string(rune('a'+dc)) + strconv.Itoa(i+1) }

// Client names a client.
func Client(i int) string { return "c" + strconv.Itoa(i+1) }

// Shape is the number of nodes of each role. Workers and Standbys count per datacenter, and Cores per worker. Gates is
// the number of gates that share a ledger; 0 means one gate on its own. Disk gives that single gate a ledger on a disk,
// and Certificates gives every node a certificate.
type Shape struct {
	Datacenters, Workers, Standbys, Gates int
	Cores                                 uint32
	Disk, Certificates                    bool
}

// Durable reports whether a gate's jobs survive it.
func (s Shape) Durable() bool { return s.Disk || s.Gates > 0 }

// GateNames lists the gates.
func (s Shape) GateNames() []string {
	names := []string{Gate}
	for i := 1; i < s.Gates; i++ {
		names = append(names, GateNumber(i))
	}
	return names
}

// ManagersOf lists all managers of a datacenter.
func (s Shape) ManagersOf(datacenter string) []string {
	names := []string{ManagerOf(datacenter)}
	for i := range s.Standbys {
		names = append(names, ManagerOf(datacenter)+strconv.Itoa(i+2))
	}
	return names
}

// Servers lists the ledger, the gates, the managers and the workers.
func (s Shape) Servers() []string {
	names := s.GateNames()
	if s.Gates > 0 {
		names = append(names, Ledger)
	}
	for dc := range s.Datacenters {
		names = append(names, s.ManagersOf(Datacenter(dc))...)
	}
	return append(names, s.WorkerNames()...)
}

// WorkerNames lists the workers of all datacenters.
func (s Shape) WorkerNames() (names []string) {
	for dc := range s.Datacenters {
		for i := range s.Workers {
			names = append(names, Worker(dc, i))
		}
	}
	return names
}
