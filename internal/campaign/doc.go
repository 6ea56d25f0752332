// Package campaign reports the results of a campaign of simulated runs: on a terminal, in files, and to CI systems.
//
//	Result       the runs, and each failure once per cause
//	Causes       groups failures by cause
//	ReadCorpus   the failure files of a folder, which a campaign replays first
//	Watch        the progress line
//	Table        the closing table, with missing coverage
//	Missed       the probability that a bug of known difficulty was missed
//	JUnit, Markdown, Annotations    the same for CI
//
// Failures have the same cause if explore.Failure.Same reports so: they break the same invariant, or fail in the same
// function. Messages are not compared, as they contain names and times. Two causes may still be one bug, and one cause
// several.
//
// The package runs no simulation.
//
//simvet:outside it reports to people and CI systems
package campaign
