package main

import (
	"fmt"
	"io"
	"math"
	"strconv"
)

// figure is one line of a table.
type figure struct{ what, value string }

// printTable prints a section as Markdown.
func printTable(out io.Writer, title string, figures []figure) {
	fmt.Fprintf(out, "\n### %s\n\n| measured | figure |\n|---|---|\n", title)
	for _, f := range figures {
		fmt.Fprintf(out, "| %s | %s |\n", f.what, f.value)
	}
}

// number formats x with three significant digits, or as a whole number with commas between thousands.
func number(x float64) string {
	switch {
	case x < 10:
		return strconv.FormatFloat(math.Round(x*100)/100, 'f', -1, 64)
	case x < 100:
		return strconv.FormatFloat(math.Round(x*10)/10, 'f', -1, 64)
	}
	digits := strconv.FormatFloat(math.Round(x), 'f', 0, 64)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}
