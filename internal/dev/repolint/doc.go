// Package repolint checks the whole source tree against the project's rules: the size of files and functions, names,
// package comments, imports, links, and what may run inside a World. It has only tests, which run in the root of the
// module.
//
// Each failure names the file and line, what is wrong and what to do instead. Generated files are exempt from the
// rules that they cannot follow, and testdata from all rules for Go code.
package repolint
