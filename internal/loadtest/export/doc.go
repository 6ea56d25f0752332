// Package export writes a result in the formats of other programs.
//
//	Markdown   for a pull request or a wiki
//	JUnit      for a CI system: one test per threshold
//	CSV        for a spreadsheet: a row for each second of each part of the job
//	Lines      for scripts: the same rows as JSON, one object per line
//
// Names, causes and messages come from users and targets. They remain text in each format: they never become a formula
// in a spreadsheet, or markup or a mention in Markdown.
//
//simvet:outside it writes reports for people
package export
