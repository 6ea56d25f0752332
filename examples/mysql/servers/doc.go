// Package servers tests that MySQL and MariaDB behave on simulated nodes as they do on real machines, and that reports
// decode their protocol correctly. Run it with windtunnel test.
package servers
