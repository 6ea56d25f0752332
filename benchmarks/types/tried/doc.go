// Package tried has types of well-known modules on which ops.Check was tried. Some of its tests fail:
// benchmarks/bugs-found.md lists the bugs that they find.
package tried
