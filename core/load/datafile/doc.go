// Package datafile reads data files as people and spreadsheets save them: CSV with any usual separator, and JSON.
//
//	Read, Parse   read a file, or its content, as a File: names of columns, and rows
//	Index         reads a file that is too large to be sent with a job, as a table whose rows stay in it
//	Open          opens the rows of a table, wherever they are
//
// The format is recognized by the content, not by the file's name. What a file means must not depend on the program
// that saved it, so these are equal:
//
//   - UTF-8 with and without a byte order mark, UTF-16, and any encoding that is named in Options
//   - values separated by commas, semicolons, tabs or vertical bars
//   - lines that end with LF, CR LF or CR; empty rows, and empty columns at the end
//   - a table alone, and a table below a title, notes or units
//   - 12,50 and 12.50, in a file that is separated by semicolons, as spreadsheets save it where the comma is the
//     decimal separator
//   - {"name": "x"} a line (JSON Lines), and a JSON array of such objects
//
// What cannot be understood for certain is an *Error with the line and what to do, and never a guess.
//
//simvet:outside it reads files
package datafile
