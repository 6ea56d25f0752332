// Package dataraces tests sim.Config.DataRaces against the race detector on real goroutines. Its tests need -race and
// Linux.
//
// Each test program is a few lines with one data race, and has a corrected form. Both forms run in a World, and with
// real goroutines on package transport. The two must agree on whether there is a race. The tests do not promise in how
// many of its runs a World finds a race.
package dataraces
