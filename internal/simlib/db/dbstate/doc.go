// Package dbstate reads the data of a service in a simulated cluster, and restores it: the tables and sequences of
// PostgreSQL or MySQL, the keys of Redis, and the calls that fakes of external hosts have received. It runs within the
// test of that cluster.
//
// A Reader turns a Service into an equivalence.State, and Saved puts such a state back. Both reach the cluster through
// a Host, which also knows whether the test has injected faults. The memory and the files of the service are neither
// read nor restored, and neither are roles or other objects outside the compared database.
//
//simvet:outside it runs in a test, and queries real servers
package dbstate
