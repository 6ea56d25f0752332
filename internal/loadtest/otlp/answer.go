package otlp

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
)

// refusal is why a collector has not accepted a report.
type refusal struct {
	text      string
	retryable bool          // the collector may accept the report later
	after     time.Duration // the collector's Retry-After; 0 if it gave none
}

func (r *refusal) Error() string { return r.text }

// readResponse reads a collector's response. It returns the collector's warning about an accepted report, or a
// *refusal.
func readResponse(answer *http.Response, now time.Time) (warning string, err error) {
	body, _ := io.ReadAll(io.LimitReader(answer.Body, 64<<10)) // so that the connection can be used again
	isMessage := strings.HasPrefix(answer.Header.Get("Content-Type"), "application/x-protobuf")
	if answer.StatusCode/100 == 2 {
		// Field 1 is partial_success of the OTLP response. Its own fields are rejected_data_points and error_message.
		if _, partial := field(body, 1); isMessage && len(partial) > 0 {
			rejected, _ := field(partial, 1)
			_, message := field(partial, 2)
			if rejected > 0 {
				return fmt.Sprintf("the collector has rejected %d points: %s", rejected, shown(message)), nil
			}
			if len(message) > 0 {
				return "the collector warns: " + shown(message), nil
			}
		}
		return "", nil
	}
	if isMessage {
		_, body = field(body, 2) // the message of a google.rpc.Status
	}
	r := &refusal{text: strings.TrimSpace(answer.Status + " " + shown(body))}
	switch answer.StatusCode {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		r.retryable, r.after = true, retryAfter(answer.Header.Get("Retry-After"), now)
	}
	return "", r
}

// retryAfter parses a Retry-After header, which holds seconds or a date.
func retryAfter(value string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(value, 10, 31); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(value); err == nil {
		return max(0, at.Sub(now))
	}
	return 0
}

// shown makes a collector's message safe to print on a terminal.
func shown(text []byte) string {
	line := strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(string(text), ""))
	return strings.TrimSpace(textfmt.Shorten(line, 1000))
}

// field returns a field of an encoded protobuf message: n if it is a varint, or text if it is length-delimited.
// Responses are decoded by hand, because the packages with their types would pull in all of grpc-gateway.
func field(message []byte, number protowire.Number) (n uint64, text []byte) {
	for len(message) > 0 {
		found, kind, size := protowire.ConsumeTag(message)
		if size < 0 {
			break
		}
		message = message[size:]
		size = protowire.ConsumeFieldValue(found, kind, message)
		if size < 0 {
			break
		}
		if found == number && kind == protowire.VarintType {
			n, _ = protowire.ConsumeVarint(message)
		} else if found == number && kind == protowire.BytesType {
			text, _ = protowire.ConsumeBytes(message)
		}
		message = message[size:]
	}
	return n, text
}
