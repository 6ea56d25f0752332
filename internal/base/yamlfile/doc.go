// Package yamlfile reads YAML files in the forms in which users write and save them.
//
// Parse accepts UTF-8 and UTF-16, with or without a byte order mark, all line endings, %YAML, "---", "...",
// comments, anchors, aliases and merge keys, and JSON, which is a subset of YAML. Invalid YAML returns an *Error
// with line, column and cause, such as a tab in the indentation, a value that needs quotes, or a file in
// Windows-1252.
//
// Values remain text: Node.Text returns what was typed, so 0123456, 12.50, 1_000, yes, null and 2026-01-02 need no
// quotes. The caller, who knows the key, interprets the value.
//
// The size, the depth and the number of merged keys are bounded, so that every file is read quickly.
//
//simvet:outside it reads files
package yamlfile
