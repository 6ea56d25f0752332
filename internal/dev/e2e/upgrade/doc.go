// Package upgrade tests that a project keeps its findings, statuses and exit codes when it upgrades the command, the
// library, or both. It builds released versions from the history, and reads what they wrote in testdata/released.
package upgrade
