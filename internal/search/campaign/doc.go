// Package campaign reports the results of a campaign of simulated runs: on a terminal, in files, and to CI systems.
//
//	Result       the runs, and each failure once per cause
//	Watch        the progress line
//	Table        the closing table, with missing coverage
//	Result.Report    the same for CI, through package findings
//
// The package runs no simulation.
//
//simvet:outside it reports to people and CI systems
package campaign
