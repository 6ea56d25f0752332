// Package plainrun makes the plain run of a search. It builds, vets and runs each package once, as go test -race does,
// including its Examples and fuzz seeds. Package loop starts the processes, so real files and servers are protected
// from them as from any other run.
//
// A [Runner] builds the packages, and runs them in the background. It does not repeat a package that has passed with
// the same binary, flags and inputs; see cache.go. When nothing else runs, [Runner.Judge] decides which failures count.
//
//simvet:outside it builds and runs programs
package plainrun
