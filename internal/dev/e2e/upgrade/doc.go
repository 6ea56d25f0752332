// Package upgrade tests that a project keeps its findings, statuses and exit codes when it upgrades the command, the
// library, or both. It builds released versions from the history, and reads what they wrote in testdata/released.
// It also compares the CPU time of a simulated run with that of a release.
//
// A project is a folder with one version of each. A night is a search in a copy of its merged folder, and a merge. The
// tests do not promise the same text of reports. After a release, set the constant previous to its commit, and store
// its files as testdata/released/README.md describes.
package upgrade
