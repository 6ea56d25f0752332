// Package screen prints the output of a search. A terminal gets colour, folded lines, and one line of progress that is
// rewritten. Any other writer gets plain text.
//
// Open wraps the two streams of a command, so that the output of either one erases the status, which is the line of
// progress. The other functions accept any writer, and treat it as a file unless it comes from Open.
//
// Not promised: that characters which take two columns fit the width.
//
//simvet:outside it writes to terminals
package screen
