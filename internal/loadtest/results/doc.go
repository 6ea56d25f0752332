// Package results is the file results.json: the result of a job, for other programs.
//
//	Document       the content; its fields have their descriptions beside them
//	AsMeasured, Verdict, Headline   the figures and the verdict that all views show
//	Encode, Read   write and read a file
//
// docs/results.schema.json is its JSON Schema, generated from Document. Version 1 only gains fields, so Read opens
// the files of all older versions. What an older version did not write is empty, or nil where a field is a pointer.
//
//simvet:outside it reads files
package results
