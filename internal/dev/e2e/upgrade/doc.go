// Package upgrade tests that a project keeps its findings, statuses and exit codes when it upgrades the command, the
// library, or both. It builds released versions from the history, and reads what they wrote in testdata/released. It
// also compares the CPU time of a simulated run between this version and a release.
//
// A project is a folder with one version of the command and one of the library. A night imitates a nightly CI job: it
// searches in a copy of the project's folder of merged findings, and merges the result. The tests do not promise the
// same text of reports. After a release, set the constant previous to its commit, and store its files as
// testdata/released/README.md describes.
package upgrade
