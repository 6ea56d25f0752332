// Package plan describes a load test as data: a cluster, a job, what the target does, what the user does, and faults.
//
// Package deployed runs a plan with the shipped command, and package oracle judges the run. Plans are written in YAML,
// with the names of the fields in lower case. All times are in seconds.
//
// [Read] returns written plans, and [Plan.Vary] a random variation of a plan. Plans have no etcd, TLS or suspended
// machines.
//
//simvet:outside it reads the files of a test
package plan
