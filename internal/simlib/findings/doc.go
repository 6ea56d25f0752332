// Package findings takes a failure from a search to its file and its report. Package simtest and `windtunnel sim` use a
// Pipeline. `windtunnel test` uses only the parts of a Pipeline, because it shrinks and recognizes failures by further
// runs of other processes.
//
//	Pipeline.Replay     replay the files that earlier searches have kept, by Kept.Replay
//	Pipeline.Search     search, and keep one failure for each cause, in a ByCause
//	Pipeline.Finish     shrink it, and write its file with its evidence, by Failure.Write
//	Picture.Write       draw its HTML page, or export its trace
//	Report              write JUnit XML, Markdown and GitHub annotations
//	package account     count how all runs have ended, and derive the verdict
//	package shards      record all that in a folder, and merge the folders of many machines
//
// Failures have the same cause if explore.Failure.Same reports so: they break the same invariant, or fail in the same
// function. Variant tells more of them apart. Two causes may still be one bug, and one cause several.
//
//simvet:outside it reads and writes files
package findings
