// Package evidence stores in a failure file what a later fix is judged by: how often the failure has happened, and the
// lines of source that it needs.
//
// Both are entries of the file's "config", which no replay reads. A field of their own would make the file unreadable
// for the released versions of package simtest, which read all files of a folder.
//
//simvet:outside it reads source files
package evidence
