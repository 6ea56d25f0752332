package http

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/windtunnel/windtunnel/core/load"
)

// valueAt returns the value at a JSON pointer (RFC 6901) in valid JSON. It decodes only that value: decoding a whole
// response costs more than sending its request.
func valueAt(text []byte, pointer string) (value load.Value, ok bool) {
	text = bytes.Trim(text, jsonSpace)
	if _, tokens, nested := strings.Cut(pointer, "/"); nested {
		for token := range strings.SplitSeq(tokens, "/") {
			if strings.Contains(token, "~") {
				token = unescape.Replace(token)
			}
			text = element(text, token)
			if text == nil {
				return value, false
			}
		}
	}
	switch text[0] {
	case '"':
		return load.Value{Value: string(unquoted(text))}, true
	case '{', '[':
		var node any
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.UseNumber()
		_ = decoder.Decode(&node) // cannot fail: text is valid JSON
		return valueOf(node), true
	}
	return load.Value{Value: string(text), JSON: true}, true
}

const jsonSpace = " \t\r\n"

var unescape = strings.NewReplacer("~1", "/", "~0", "~")

// element returns an element of an object or array, or nil. An index has no leading zeros. If two members have the same
// name, the last counts, as in package json.
func element(text []byte, token string) (found []byte) {
	isObject := text[0] == '{'
	if !isObject && text[0] != '[' {
		return nil
	}
	rest := bytes.TrimLeft(text[1:], jsonSpace)
	for i := 0; rest[0] != '}' && rest[0] != ']'; i++ {
		var name, value []byte
		if isObject {
			name, rest = cutValue(rest)
		}
		value, rest = cutValue(rest)
		if isObject && string(unquoted(name)) == token {
			found = value
		} else if !isObject && strconv.Itoa(i) == token {
			return value
		}
	}
	return found
}

// cutValue splits a text within a JSON object or array into its first value, and the rest after that value's separator.
func cutValue(text []byte) (value, rest []byte) {
	end, depth := 0, 0
	for ; depth > 0 || strings.IndexByte(",:]}"+jsonSpace, text[end]) < 0; end++ {
		switch text[end] {
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		case '"':
			end++
			for ; text[end] != '"'; end++ {
				if text[end] == '\\' {
					end++
				}
			}
		}
	}
	return text[:end], bytes.TrimLeft(text[end:], ",:"+jsonSpace)
}

// unquoted returns the content of a JSON string.
func unquoted(text []byte) []byte {
	if bytes.IndexByte(text, '\\') < 0 && utf8.Valid(text) {
		return text[1 : len(text)-1]
	}
	var content string
	_ = json.Unmarshal(text, &content) // cannot fail: text is valid JSON
	return []byte(content)
}
