// Package textfmt formats counts, long texts and the arguments of commands for messages.
//
// Reports print commands that the reader pastes into a shell, so each word that comes from a user goes through
// ShellQuote, which is for POSIX shells. Plural knows only nouns whose plural ends in s.
// The package imports nothing of the project, and any other may use it.
package textfmt

import (
	"fmt"
	"strings"
)

// Plural returns a number with its noun: "1 run", "2 runs".
func Plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// Clip cuts off the end of a text that has more characters than width.
func Clip(text string, width int) string {
	if runes := []rune(text); len(runes) > width {
		return string(runes[:max(width-1, 0)]) + "…"
	}
	return text
}

// Shorten cuts off the end of a text that has more bytes than limit, which is at least 3.
func Shorten(text string, limit int) string {
	const mark = "..."
	if len(text) > limit {
		return strings.ToValidUTF8(text[:limit-len(mark)], "") + mark
	}
	return text
}

// ShellQuote quotes an argument for a POSIX shell, where that is necessary.
func ShellQuote(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool {
		plain := 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9'
		return !plain && !strings.ContainsRune("/._-+=:@%,", r)
	}) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
