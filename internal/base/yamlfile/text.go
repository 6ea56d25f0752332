package yamlfile

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/windtunnel/windtunnel/internal/base/textfile"
)

// decode returns the text of a file in UTF-8, without a byte order mark.
func decode(data []byte) (string, *Error) {
	text, err := textfile.Decode(data, nil)
	if err != nil || bytes.IndexByte(text[:min(len(text), 2)], 0) >= 0 {
		return "", &Error{Text: "not a text in UTF-8 or UTF-16: save the file as UTF-8"}
	}
	return string(text), checkCharacters(string(text))
}

// checkCharacters returns an error for the first character that YAML does not allow.
func checkCharacters(text string) *Error {
	for i, r := range text {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(text[i:], "\ufffd"):
			return &Error{Place: placeAt(text, i), Text: fmt.Sprintf(
				"the file is not in UTF-8 (in Windows-1252 this character would be %q): save it as UTF-8",
				charmap.Windows1252.DecodeByte(text[i]))}
		case r < ' ' && r != '\t' && r != '\n' && r != '\r', r == '\ufffe', r == '\uffff':
			return &Error{Place: placeAt(text, i), Text: fmt.Sprintf(
				`the character U+%04X is not allowed in YAML: write "\x%02[1]X" in double quotes, or remove it`, r)}
		}
	}
	return nil
}

func placeAt(text string, offset int) Place {
	before := strings.ReplaceAll(text[:offset], "\r\n", "\n")
	start := strings.LastIndexAny(before, "\r\n") + 1
	lines := strings.Count(before, "\n") + strings.Count(before, "\r")
	return Place{Line: lines + 1, Column: utf8.RuneCountInString(before[start:]) + 1}
}

// version11 converts the text for the YAML library, which follows YAML 1.1 in three points that YAML 1.2 and JSON
// define differently.
func (f *file) version11() string {
	text := f.text
	if f.isJSON {
		text = joinSurrogates(text)
	}
	return hideBreaks.Replace(asVersion11(text))
}

// hideBreaks replaces the characters that end a line in YAML 1.1, but not in YAML 1.2, by Unicode noncharacters.
// lineBreakRestorer undoes that.
var (
	hideBreaks        = strings.NewReplacer("\u0085", "\ufdd0", "\u2028", "\ufdd1", "\u2029", "\ufdd2")
	lineBreakRestorer = strings.NewReplacer("\ufdd0", "\u0085", "\ufdd1", "\u2028", "\ufdd2", "\u2029")
)

// asVersion11 changes a directive %YAML 1.2 to 1.1, the only version that the library accepts.
func asVersion11(text string) string {
	for start := 0; start < len(text); {
		line, _, _ := strings.Cut(text[start:], "\n")
		if version, is := strings.CutPrefix(line, "%YAML 1."); is {
			minor := len(version) - len(strings.TrimLeft(version, "0123456789"))
			digits := start + len("%YAML 1.")
			return text[:digits] + "1" + text[digits+minor:]
		}
		if content := strings.TrimSpace(line); content != "" && content[0] != '#' && content[0] != '%' {
			return text
		}
		start += len(line) + 1
	}
	return text
}

// joinSurrogates replaces surrogate pairs such as \ud83d\ude00 by the characters that they encode. In a JSON text
// they can only be in double-quoted strings.
func joinSurrogates(text string) string {
	if !strings.Contains(text, `\ud`) && !strings.Contains(text, `\uD`) {
		return text
	}
	var out strings.Builder
	for len(text) > 0 {
		if text[0] != '\\' {
			next := strings.IndexByte(text, '\\')
			if next < 0 {
				next = len(text)
			}
			out.WriteString(text[:next])
			text = text[next:]
			continue
		}
		if r := utf16.DecodeRune(escaped(text), escaped(text[min(6, len(text)):])); r != utf8.RuneError {
			out.WriteRune(r)
			text = text[12:]
			continue
		}
		out.WriteString(text[:2]) // an escape has at least two characters
		text = text[2:]
	}
	return out.String()
}

// escaped returns the code unit of an escape \uXXXX at the start of text, or 0.
func escaped(text string) rune {
	if len(text) < 6 || text[:2] != `\u` {
		return 0
	}
	unit, err := strconv.ParseUint(text[2:6], 16, 16)
	if err != nil {
		return 0
	}
	return rune(unit)
}
