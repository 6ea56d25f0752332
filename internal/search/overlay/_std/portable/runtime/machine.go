// Added to package runtime by windtunnel: stubs for systems without nodes, simulated disks, run servers or children.

package runtime

import shm "internal/goos"

func seededOpenRun() *shm.Run { return seededMapNamedRun() }

func seededShareStart() { // records that this system has no run server, so runs cannot share their start
	seeded.run.Start.Obstacle, seeded.run.Start.Own = shm.ObstacleSystem, shm.ObstacleSystem // Own: caused by the start
}

func seededMachineInit()          {}
func seededServerBegin()          {}
func seededAwaitWindow(*shm.Node) {}
func seededOwnsDisk() bool        { return false }
func seededAwaitsHost() bool      { return false }
func seededHasChildren() bool     { return false }
