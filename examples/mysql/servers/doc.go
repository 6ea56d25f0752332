// Package servers tests that MySQL and MariaDB behave as nodes as they do on real machines, and that reports read their
// protocol correctly. Run it with windtunnel test.
package servers
