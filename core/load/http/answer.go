package http

import (
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
)

// Decoded returns the body without its compression: gzip, deflate, br or zstd. It returns nil if the body is not
// whole, is compressed in another way, or is longer than MaxKept when decompressed.
func (a *Answer) Decoded() []byte {
	if body, whole, _ := decompressed(a.Header, a.Body, a.Whole); whole {
		return body
	}
	return nil
}

// header returns the first value of a header. Cookies, which have one header each, are joined as in the Cookie header
// of a later request, without their attributes.
func (a *Answer) header(name string) (value string, ok bool) {
	if strings.EqualFold(name, "Set-Cookie") {
		pairs := cookiePairs(a.cookies())
		return strings.Join(pairs, "; "), len(pairs) > 0
	}
	values := a.Header.Values(name)
	if len(values) == 0 {
		return "", false
	}
	return values[0], true
}

// cookie returns the value that a cookie has after the response. ok is false if the cookie was not set, or was
// deleted.
func (a *Answer) cookie(name string) (value string, ok bool) {
	for _, c := range a.cookies() {
		if c.Name == name && !isDeleted(c) {
			return c.Value, true
		}
	}
	return "", false
}

// cookies returns the cookies that the response and the redirects before it have set, each name once: the last value
// counts, as in browsers.
func (a *Answer) cookies() []*http.Cookie {
	var last []*http.Cookie
	for _, c := range slices.Concat(a.redirects, setCookies(a.Header)) {
		last = slices.DeleteFunc(last, func(before *http.Cookie) bool { return before.Name == c.Name })
		last = append(last, c)
	}
	return last
}

// read reads a body up to the limit, and reports whether that was all of it. It stores the first keep bytes in got.
func (c *Client) read(body io.Reader, limit int64, keep int, got *Answer) (whole bool, err error) {
	keep = int(min(int64(keep), MaxKept, limit))
	if keep > 0 {
		got.Body, got.Whole, err = keepUpTo(keep, body)
		if got.Whole || err != nil {
			return got.Whole, err
		}
		limit -= int64(keep)
	}
	if body == http.NoBody {
		return true, nil
	}
	return drain(body, max(0, limit))
}

// keepUpTo returns the first bytes of a body, and whether they are all of it.
func keepUpTo(limit int, body io.Reader) (kept []byte, whole bool, err error) {
	kept, err = io.ReadAll(io.LimitReader(body, int64(limit)))
	if err != nil || len(kept) < limit {
		return kept, err == nil, err
	}
	var next [1]byte
	_, err = io.ReadFull(body, next[:])
	if errors.Is(err, io.EOF) {
		return kept, true, nil
	}
	return kept, false, err
}

// drain reads up to limit bytes of a body, and reports whether that was all of it.
func drain(body io.Reader, limit int64) (whole bool, err error) {
	n, err := io.CopyN(io.Discard, body, limit)
	if errors.Is(err, io.EOF) {
		return true, nil
	}
	return err == nil && n < limit, err
}
