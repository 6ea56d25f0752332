package http

import (
	"errors"
	"net/http"
	"net/textproto"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// parseSetCookie reads a Set-Cookie header as RFC 6265, 5.2, says, or returns nil. net/http would drop a cookie with a
// quote, a backslash or an accented letter in it, and ignore attributes that are not in their preferred form.
func parseSetCookie(line string) *http.Cookie {
	pair, attributes, _ := strings.Cut(line, ";")
	name, value, hasValue := strings.Cut(pair, "=")
	c := &http.Cookie{Name: textproto.TrimString(name), Value: textproto.TrimString(value), Raw: line}
	if !hasValue || c.Name == "" {
		return nil
	}
	if last := len(c.Value) - 1; last > 0 && c.Value[0] == '"' && c.Value[last] == '"' {
		c.Value, c.Quoted = c.Value[1:last], true
	}
	for attribute := range strings.SplitSeq(attributes, ";") {
		name, value, _ := strings.Cut(attribute, "=")
		name, value = textproto.TrimString(name), textproto.TrimString(value)
		switch {
		case strings.EqualFold(name, "Expires"):
			if at, ok := parseCookieDate(value); ok {
				c.Expires = at
			}
		case strings.EqualFold(name, "Max-Age"):
			seconds, err := strconv.ParseInt(value, 10, 32) // clamps a value that is out of range
			if err == nil || errors.Is(err, strconv.ErrRange) {
				c.MaxAge = int(seconds)
				if seconds <= 0 {
					c.MaxAge = -1
				}
			}
		case strings.EqualFold(name, "Domain") && value != "":
			c.Domain = value
		case strings.EqualFold(name, "Path"):
			c.Path = value
		case strings.EqualFold(name, "Secure"):
			c.Secure = true
		}
	}
	return c
}

var (
	timeToken = regexp.MustCompile(`^(\d\d?):(\d\d?):(\d\d?)(?:\D|$)`)
	months    = strings.Fields("jan feb mar apr may jun jul aug sep oct nov dec")
)

// parseCookieDate reads a date by RFC 6265, 5.1.1: it takes the first time, day, month and year, in any order.
func parseCookieDate(text string) (at time.Time, ok bool) {
	hour, minute, second, day, month, year := -1, 0, 0, -1, -1, -1
	number := func(digits string) int {
		n, _ := strconv.Atoi(digits)
		return n
	}
	for token := range strings.FieldsFuncSeq(text, isDateDelimiter) {
		digits := token[:len(token)-len(strings.TrimLeft(token, "0123456789"))]
		var clock []string
		if hour < 0 && strings.Contains(token, ":") {
			clock = timeToken.FindStringSubmatch(token)
		}
		switch {
		case clock != nil:
			hour, minute, second = number(clock[1]), number(clock[2]), number(clock[3])
		case day < 0 && (len(digits) == 1 || len(digits) == 2):
			day = number(digits)
		case month < 0 && digits == "" && len(token) >= 3:
			month = slices.IndexFunc(months, func(name string) bool { return strings.EqualFold(name, token[:3]) })
		case year < 0 && len(digits) >= 2 && len(digits) <= 4:
			year = number(digits)
		}
	}
	if hour < 0 || hour > 23 || minute > 59 || second > 59 || month < 0 || year < 0 {
		return at, false
	}
	if year < 70 {
		year += 2000
	} else if year < 100 {
		year += 1900
	}
	at = time.Date(year, time.Month(month+1), day, hour, minute, second, 0, time.UTC)
	return at, year >= 1601 && at.Day() == day
}

func isDateDelimiter(r rune) bool {
	return r == '\t' || ' ' <= r && r <= '/' || ';' <= r && r <= '@' || '[' <= r && r <= '`' || '{' <= r && r <= '~'
}
