package datafile

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
)

// parseJSON parses objects, one after another or in an array. Each is a row.
func parseJSON(text string) (*File, error) {
	decoder := json.NewDecoder(strings.NewReader(text))
	lineOf := func(offset int64) int { return lineAt(text, min(int(offset), len(text))) }
	inArray := strings.TrimLeft(text, " \t\r\n")[0] == '['
	if inArray {
		_, _ = decoder.Token() // the bracket that was just seen
	}
	var objects []map[string]json.RawMessage
	known := map[string]bool{}
	end := int64(len(strings.TrimRight(text, " \t\r\n"))) // Since Go 1.27, More is true where an array is cut off.
	for !inArray || decoder.InputOffset() < end && decoder.More() {
		var object map[string]json.RawMessage
		err := decoder.Decode(&object)
		if errors.Is(err, io.EOF) && !inArray {
			break
		}
		if errors.Is(err, io.ErrUnexpectedEOF) {
			return nil, errorAt(lineAt(text, len(strings.TrimSpace(text))),
				"the last object has no end: the file seems to be cut off")
		}
		if err != nil {
			return nil, errorAt(lineOf(errorOffset(decoder, err)), "%v: each row must be an object, like "+
				`{"email": "a@example.com"}`, strings.TrimPrefix(err.Error(), "json: "))
		}
		if object == nil {
			return nil, errorAt(lineOf(decoder.InputOffset()), `null: each row must be an object, like `+
				`{"email": "a@example.com"}`)
		}
		for name := range object {
			known[name] = true
		}
		objects = append(objects, object)
	}
	if _, err := decoder.Token(); inArray && err != nil {
		return nil, errorAt(lineOf(decoder.InputOffset()), "the array has no end: the file seems to be cut off")
	}
	if decoder.More() {
		return nil, errorAt(lineOf(decoder.InputOffset()),
			"text after the array: must be one array, or an object a line")
	}
	file := &File{HasTitles: true} // the columns have names
	for name := range known {
		file.Columns = append(file.Columns, name)
	}
	slices.Sort(file.Columns)
	for _, name := range file.Columns {
		isText := func(object map[string]json.RawMessage) bool { return bytes.HasPrefix(object[name], []byte(`"`)) }
		if !slices.ContainsFunc(objects, isText) {
			file.JSON = append(file.JSON, name) // the columns without string values
		}
	}
	for _, object := range objects {
		values := make([]string, len(file.Columns))
		for i, name := range file.Columns {
			values[i] = textOf(object[name])
		}
		file.Rows = append(file.Rows, values)
	}
	return file, nil
}

// errorOffset returns the byte offset of an error: the offset in a json.SyntaxError, or else the decoder's position.
func errorOffset(decoder *json.Decoder, err error) int64 {
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return syntax.Offset
	}
	return decoder.InputOffset()
}

// textOf returns the text of a string, nothing for null, and any other value as it is written.
func textOf(value json.RawMessage) string {
	var text string
	if json.Unmarshal(value, &text) == nil {
		return text
	}
	var short bytes.Buffer
	if json.Compact(&short, value) != nil {
		return ""
	}
	return short.String()
}
