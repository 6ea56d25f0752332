// Package dbwire reads the wire protocols of PostgreSQL, MySQL and Redis.
//
// A Log turns the traffic of a server into transactions with readable statements, and FindAnomalies looks for known
// patterns among them. ClassifyReply tells fault injection which replies matter. Session and MySQLSession are minimal
// clients for migrations and checks: a full driver would become a dependency of every user, and override the version of
// the driver that they test.
//
// The traffic comes from programs under test. Malformed input gives fewer statements, never a panic.
//
//simvet:outside it serves the host of a cluster, and tests
package dbwire
