//go:build !long

package scenarios_test

// watchSuite does nothing without the build tag long, which spares compiling the reader of the fields.
var watchSuite = watchNothing
