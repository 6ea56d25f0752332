// Package findings is what happens to a failure after a search has found it. Package simtest, `windtunnel sim` and
// `windtunnel test` use it in this order, but the latter shrinks in package gotest/explain:
//
//	Read, Kept.Replay   replay the failure files that earlier searches have kept
//	ByCause             keep one failure for each cause
//	Shrink              remove the choices that a failure does not need
//	Failure.Write       write its file
//	Picture.Write       draw its HTML page, or export its trace
//	Report              write JUnit XML, Markdown and GitHub annotations
//	package shards      record all that in a folder, and merge the folders of many machines
//
// Failures have the same cause if explore.Failure.Same reports so: they break the same invariant, or fail in the same
// function. Variant tells more of them apart. Two causes may still be one bug, and one cause several.
//
//simvet:outside it reads and writes files
package findings
