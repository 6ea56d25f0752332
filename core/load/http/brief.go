package http

import (
	"bufio"
	"bytes"
	"net/http"
	"net/textproto"
	"strconv"

	"golang.org/x/net/http/httpguts"
)

// fastResponse has the raw bytes of a simple HTTP/1.1 response that the fast path, readFast, has read.
type fastResponse struct {
	status    int
	text      []byte // valid until the next read of the connection
	head      int    // the length of what comes before the body
	isEncoded bool   // the response has a Content-Encoding
}

// copyInto copies the body and the raw header into got. The header is parsed only when it is needed: see
// Answer.parseHeader.
func (b *fastResponse) copyInto(got *Answer) {
	text := bytes.Clone(b.text)
	got.head, got.Body, got.Whole = text[:b.head], text[b.head:], true // Whole: the body is not truncated
	if b.isEncoded {
		got.parseHeader()
	}
}

// parseHeader sets a.Header from the raw header that the fast path has kept, if there is one.
func (a *Answer) parseHeader() {
	if a.head != nil {
		_, lines, _ := bytes.Cut(a.head, []byte("\n"))
		// Parsing cannot fail: readFast has validated the header.
		header, _ := textproto.NewReader(bufio.NewReader(bytes.NewReader(lines))).ReadMIMEHeader()
		a.Header, a.head = http.Header(header), nil
	}
}

// readFast is the fast path for a plain response that the reader has buffered completely: a final status that is no
// redirect, no cookies, and a body of less than limit bytes with a stated length, on a connection that stays open. For
// any other response, or a status for which isWanted asks for the full response, it consumes nothing and returns false;
// net/http then reads the response.
//
// In a load test a plain response is the usual case, and it needs neither an allocation nor a map of headers.
func readFast(from *bufio.Reader, limit int64, isWanted func(status int) bool) (b fastResponse, ok bool) {
	buffered, _ := from.Peek(from.Buffered())
	status, head := fastStatus(buffered)
	if status == 0 || isWanted(status) {
		return b, false
	}
	length := int64(-1)
	for rest := buffered[head:]; ; {
		end := bytes.IndexByte(rest, '\n')
		if end < 1 || rest[end-1] != '\r' {
			return b, false
		}
		line := rest[:end-1]
		rest, head = rest[end+1:], head+end+1
		if len(line) == 0 {
			break
		}
		var name, value []byte
		if name, value, ok = fastHeader(line); !ok {
			return b, false
		}
		switch {
		case equalFold(name, "Content-Length"):
			if length >= 0 {
				return b, false
			}
			length = fastLength(value)
			if length < 0 || length >= limit {
				return b, false
			}
		case equalFold(name, "Content-Encoding"):
			b.isEncoded = true
		case equalFold(name, "Connection") && equalFold(value, "keep-alive"):
		case equalFold(name, "Connection"), equalFold(name, "Transfer-Encoding"), equalFold(name, "Trailer"),
			equalFold(name, "Set-Cookie"):
			return b, false
		}
	}
	if length < 0 || int64(len(buffered)-head) < length {
		return b, false
	}
	_, _ = from.Discard(head + int(length)) // cannot fail: the bytes are buffered
	b.status, b.text, b.head = status, buffered[:head+int(length)], head
	return b, true
}

// equalFold compares text with a name without regard to letter case.
func equalFold(text []byte, name string) bool {
	return len(text) == len(name) && bytes.EqualFold(text, []byte(name))
}

// fastStatus returns the status of a response that can have a body and is no redirect, and the length of its first
// line. For other responses it returns zeros.
func fastStatus(answer []byte) (status, length int) {
	const version = "HTTP/1.1 "
	length = bytes.IndexByte(answer, '\n') + 1
	if length < len(version)+len("200\r\n") || string(answer[:len(version)]) != version || answer[length-2] != '\r' {
		return 0, 0
	}
	code, reason := answer[len(version):len(version)+3], answer[len(version)+3:length-2]
	if len(reason) > 0 && reason[0] != ' ' {
		return 0, 0
	}
	for _, digit := range code {
		if digit < '0' || digit > '9' {
			return 0, 0
		}
		status = 10*status + int(digit-'0')
	}
	if status < http.StatusOK || status == http.StatusNoContent || status/100 == 3 {
		return 0, 0
	}
	return status, length
}

// fastHeader returns the parts of a header line. ok is false if it is unusual in any way.
func fastHeader(line []byte) (name, value []byte, ok bool) {
	name, value, ok = bytes.Cut(line, []byte(":"))
	if !ok || len(name) == 0 {
		return nil, nil, false
	}
	for _, c := range name {
		if !httpguts.IsTokenRune(rune(c)) {
			return nil, nil, false
		}
	}
	for _, c := range value {
		if c < ' ' && c != '\t' || c == 0x7f {
			return nil, nil, false
		}
	}
	return name, bytes.Trim(value, " \t"), true
}

// fastLength parses a Content-Length value. It returns -1 if the value is invalid or too large.
func fastLength(value []byte) int64 {
	n, err := strconv.ParseUint(string(value), 10, 31) // allows no sign
	if err != nil {
		return -1
	}
	return int64(n)
}
