// Package records carries facts from a process of `windtunnel test` to its host: where a test has failed, that it was
// skipped, how the process has crashed. The patched packages testing and runtime write most of them to shared memory
// (shm.Records), where they survive a crash. The packages sim/cluster and sim/ops add theirs with Kind.Send.
//
// A verdict follows from these records alone, so nothing that a test prints can change it.
//
//simvet:outside it talks to the process that has started this one
package records
