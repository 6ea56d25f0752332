// Package servers has only tests. They show what PostgreSQL and Redis do as nodes, and all of them pass:
//
//	windtunnel test ./servers
package servers
