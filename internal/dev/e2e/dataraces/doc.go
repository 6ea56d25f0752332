// Package dataraces tests sim.Config.DataRaces against the race detector on real goroutines. Its tests need -race and
// Linux.
//
// A program is a few lines with one data race, and has a corrected form. Both forms run in a World and on package
// transport, which must agree. The tests do not promise in how many of its runs a World finds a race.
package dataraces
