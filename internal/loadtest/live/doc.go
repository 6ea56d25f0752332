// Package live shows a running job in a terminal.
//
//	View.Lines(width, height, colour)   what there is to see, as lines of text that fit
//	Screen                              keeps these lines below everything else that the command prints
//
// A Screen redraws its lines in place. Messages appear above them and stay in the terminal's history. When it is
// closed, its lines are gone, and the job's result takes their place. The terminal keeps its mode: Ctrl-C and
// scrolling work as usual.
//
// Names and messages of users cannot move the cursor: control characters are replaced.
//
//simvet:outside it draws on a terminal
package live
