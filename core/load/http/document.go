package http

import (
	"bytes"
	"encoding/json"
	"errors"

	"github.com/windtunnel/windtunnel/core/load"
)

// These are the reasons why a body can neither be checked nor provide a value.
var (
	errUndecodable = errors.New("the body cannot be decoded as its Content-Encoding says")
	errLongBody    = errors.New("the body is too long to be read as a whole")
	errNotJSON     = errors.New("the body is not JSON")
)

// document is a body, which is decoded and validated as JSON on first use.
type document struct {
	answer *Answer

	decoded, whole bool
	body           []byte
	err            error

	validated, isJSON bool
}

// text returns the body without its compression, and in UTF-8. For a long body it returns the first MaxKept bytes.
func (d *document) text() ([]byte, error) {
	if !d.decoded {
		d.decoded, d.err = true, errUndecodable
		if body, whole, ok := decompressed(d.answer.Header, d.answer.Body, d.answer.Whole); ok {
			d.whole = whole
			d.body, d.err = d.answer.inUTF8(body)
		}
	}
	return d.body, d.err
}

// wholeText is like text, but a long body is an error.
func (d *document) wholeText() ([]byte, error) {
	text, err := d.text()
	if err == nil && !d.whole {
		return nil, errLongBody
	}
	return text, err
}

// at returns the value at a JSON pointer (RFC 6901); its Name is not set. An empty body has no values.
func (d *document) at(pointer string) (value load.Value, found bool, err error) {
	text, err := d.wholeText()
	text = bytes.TrimPrefix(text, []byte("\ufeff")) // RFC 8259, 8.1 lets readers ignore a byte order mark.
	if err != nil || len(text) == 0 {
		return value, false, err
	}
	if !d.validated {
		d.validated, d.isJSON = true, json.Valid(text)
	}
	if !d.isJSON {
		return value, false, errNotJSON
	}
	value, found = valueAt(text, pointer)
	return value, found, nil
}
