// Package run runs one Go test under one schedule. A Test has the settings that all of its runs share, Options those of
// a single run, and the Result has the verdict. Scenario offers the same to package explore, for a search or a replay.
//
//simvet:outside it runs programs
package run
