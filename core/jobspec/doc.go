// Package jobspec decides whether a job can run as it is specified.
//
// Validate is the only validator of a protocol.JobSpec. The reader of job files calls it before anything is
// started, and a gate calls it when a job is submitted, so both refuse the same jobs for the same reasons.
// Everything here is a pure function of the specification:
//
//	Validate       the first mistake, as an *Error that names the field as a job file does
//	LoadDuration   the duration of the longest chain of workflows that wait for each other
//	Extension      by how much a deadline is extended, the first time and each time after that
//
// Fields that are zero mean the gate's defaults and are valid where JobSpec says so. What only a running cluster
// can know is not checked: whether the datacenters exist and have enough cores, and whether a request is still
// valid once the values of earlier workflows are filled in.
package jobspec
