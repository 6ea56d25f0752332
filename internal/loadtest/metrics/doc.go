// Package metrics serves the state of a node to Prometheus.
//
//	Handler(Of(version, name, gate))    the handler of /metrics
//	Metrics("gate")                     the metrics of a role, with their descriptions
//	Ready, Alive                        the handlers of /readyz and /healthz
//
// Each metric is read when Prometheus scrapes the node: nothing is counted twice, and a node that is not scraped does
// no work for it. docs/reference/results.md has the same list.
//
// Names of jobs and datacenters are label values, so their number is bounded: a gate shows its newest maxJobs jobs,
// and maxParts of their workflows and steps.
//
//simvet:outside it serves HTTP
package metrics
