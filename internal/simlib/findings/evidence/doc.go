// Package evidence reads the lines of a failure from the source, and finds them again after an edit. A fix is judged by
// them, and package settings stores them.
//
// A line is identified by its function and its text, so it survives an edit that moves it. A line that was rewritten is
// not found, except that [Moves] ignores comments and the names of variables.
//
//simvet:outside it reads source files
package evidence
