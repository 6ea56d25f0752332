package live

import (
	"strings"
	"unicode"

	"golang.org/x/text/width"
)

// Colours as SGR parameters, from the terminal's own palette.
const (
	bold   = "1"
	faint  = "2"
	red    = "31"
	green  = "32"
	yellow = "33"
	cyan   = "36"
)

// paint returns text in a colour.
func paint(colour, text string) string {
	if text == "" {
		return ""
	}
	return "\x1b[" + colour + "m" + text + "\x1b[0m"
}

// withoutColours removes the colours of a line.
func withoutColours(line string) string {
	var out strings.Builder
	for {
		start := strings.Index(line, "\x1b[")
		if start < 0 {
			return out.String() + line
		}
		out.WriteString(line[:start])
		_, line, _ = strings.Cut(line[start:], "m")
	}
}

// displayWidth returns how wide a line is on the terminal.
func displayWidth(line string) (n int) {
	for _, r := range withoutColours(line) {
		n += columnsOf(r)
	}
	return n
}

func columnsOf(r rune) int {
	if unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf) {
		return 0
	}
	switch width.LookupRune(r).Kind() {
	case width.EastAsianWide, width.EastAsianFullwidth:
		return 2
	}
	return 1
}

// safeText returns a user's text without characters that could control the terminal, at most limit columns wide.
func safeText(s string, limit int) string {
	var out strings.Builder
	used := 0
	for _, r := range s {
		if unicode.IsControl(r) || unicode.In(r, unicode.Cf, unicode.Zl, unicode.Zp) {
			r = '\ufffd'
		}
		used += columnsOf(r)
		if used > limit {
			return cut(out.String(), limit-1) + "…"
		}
		out.WriteRune(r)
	}
	return out.String()
}

// cut truncates a text that has no colours to limit columns.
func cut(s string, limit int) string {
	used := 0
	for i, r := range s {
		used += columnsOf(r)
		if used > limit {
			return s[:i]
		}
	}
	return s
}

// padded returns text with spaces up to a width.
func padded(s string, to int) string { return s + strings.Repeat(" ", max(0, to-displayWidth(s))) }

// leftPadded returns text after spaces, up to a width.
func leftPadded(s string, to int) string { return strings.Repeat(" ", max(0, to-displayWidth(s))) + s }
