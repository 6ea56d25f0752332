// Package control tests types without known bugs. If ops.Check still reports something, a test fails: that is a false
// alarm, or a new bug in the type's module.
package control
