package yamlfile

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// decode returns the text of a file in UTF-8, without a byte order mark. A file without a mark is UTF-16 if its
// first character, which is ASCII in YAML, has a zero byte next to it (YAML 1.2, section 5.2).
func decode(data []byte) (text string, err *Error) {
	zero := func(i int) bool { return i < len(data) && data[i] == 0 }
	switch {
	case zero(0) && zero(1), zero(2) && zero(3) && len(data) >= 4:
		return "", &Error{Text: "not a text in UTF-8 or UTF-16: save the file as UTF-8"}
	case bytes.HasPrefix(data, []byte("\xff\xfe")):
		text, err = decode16(data[2:], binary.LittleEndian)
	case bytes.HasPrefix(data, []byte("\xfe\xff")):
		text, err = decode16(data[2:], binary.BigEndian)
	case zero(1):
		text, err = decode16(data, binary.LittleEndian)
	case zero(0):
		text, err = decode16(data, binary.BigEndian)
	default:
		text = strings.TrimPrefix(string(data), "\ufeff")
	}
	if err != nil {
		return "", err
	}
	return text, checkCharacters(text)
}

func decode16(data []byte, order binary.ByteOrder) (string, *Error) {
	if len(data)%2 != 0 {
		return "", &Error{Text: "the file is in UTF-16 and ends in the middle of a character: save it again"}
	}
	units := make([]uint16, len(data)/2)
	for i := range units {
		units[i] = order.Uint16(data[2*i:])
	}
	return string(utf16.Decode(units)), nil
}

// checkCharacters returns an error for the first character that YAML does not allow.
func checkCharacters(text string) *Error {
	for i, r := range text {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(text[i:], "\ufffd"):
			return &Error{Place: placeAt(text, i), Text: fmt.Sprintf(
				"the file is not in UTF-8 (in Windows-1252 this character would be %q): save it as UTF-8",
				fromWindows1252(text[i]))}
		case r < ' ' && r != '\t' && r != '\n' && r != '\r', r == '\ufffe', r == '\uffff':
			return &Error{Place: placeAt(text, i), Text: fmt.Sprintf(
				`the character U+%04X is not allowed in YAML: write "\x%02[1]X" in double quotes, or remove it`, r)}
		}
	}
	return nil
}

// fromWindows1252 decodes a byte above 127 in Windows-1252, the encoding of Windows in Western Europe.
func fromWindows1252(b byte) rune {
	if b >= 0xa0 {
		return rune(b)
	}
	return []rune("€?‚ƒ„…†‡ˆ‰Š‹Œ?Ž??‘’“”•–—˜™š›œ?žŸ")[b-0x80]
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

// breaks replaces characters that end a line in YAML 1.1, but not in YAML 1.2, by noncharacters; shown restores
// them.
var (
	hideBreaks    = strings.NewReplacer("\u0085", "\ufdd0", "\u2028", "\ufdd1", "\u2029", "\ufdd2")
	restoreBreaks = strings.NewReplacer("\ufdd0", "\u0085", "\ufdd1", "\u2028", "\ufdd2", "\u2029")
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
