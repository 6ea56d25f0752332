// Package engine has tests of the simulated Docker itself. They call its API without a library, and run only under
// windtunnel test --with docker.
package engine
