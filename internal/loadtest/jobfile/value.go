package jobfile

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/rows"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// setText parses the text of a value in the job file, and stores the result where to points. The error says what is
// allowed.
func setText(to any, text string) (err error) {
	switch to := to.(type) {
	case *string:
		*to = text
	case *word:
		*to = word(strings.TrimSpace(text))
	case *statuses:
		*to = statuses(text)
	case *path:
		*to = path(strings.TrimSpace(text))
	case *separator:
		*to = separator(text)
	case *rows.Order:
		*to, err = parseOrder(text)
	case *method:
		*to, err = parseMethod(text)
	case *[]byte:
		*to = []byte(text)
	case *bool:
		*to, err = parseBool(text)
	case *inverted:
		var is bool
		is, err = parseBool(text)
		*to = inverted(!is)
	case *load.HTTPVersion:
		*to, err = parseVersion(text)
	case *uint32:
		*to, err = parseNumber(text)
	case *float64:
		*to, err = parseShare(text)
	case *time.Duration:
		*to, err = parseDuration(text)
	case pause:
		*to.mean, *to.spread, err = parsePause(text)
	case *load.Rate:
		*to, err = ParseRate(text)
	case *protocol.LostPolicy:
		*to, err = parsePolicy(text)
	case *arrivals:
		err = to.parse(text)
	default:
		err = fmt.Errorf("a value of type %T has no text", to)
	}
	return err
}

// word is a text in which an unquoted null means that there is no value.
type word string

// statuses is an HTTP status, or a list of statuses.
type statuses string

// inverted is a bool that stores the negation of the value in the job file.
type inverted bool

// hosts is a list of hosts, which may also be written as a single host.
type hosts []string

// method is an HTTP method.
type method string

// fileContent is the content of a file whose path is the value.
type fileContent []byte

var methodForm = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]*$`)

// parseMethod converts the standard methods to upper case, as HTTP requires; others are unchanged.
func parseMethod(text string) (method, error) {
	text = strings.TrimSpace(text)
	usual := []string{
		http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete,
		http.MethodConnect, http.MethodOptions, http.MethodTrace,
	}
	if upper := strings.ToUpper(text); slices.Contains(usual, upper) {
		return method(upper), nil
	}
	if !methodForm.MatchString(text) {
		return "", errors.New("must be an HTTP method, like GET")
	}
	return method(text), nil
}

func parseBool(text string) (bool, error) {
	switch strings.ToLower(text) {
	case "true", "yes", "on":
		return true, nil
	case "false", "no", "off":
		return false, nil
	}
	return false, errors.New("must be true or false")
}

func parseNumber(text string) (uint32, error) {
	digits := strings.TrimSuffix(strings.ReplaceAll(text, "_", ""), ".0") // some programs write JSON numbers like this
	n, err := strconv.ParseUint(digits, 10, 32)
	if err != nil {
		return 0, errors.New("must be a whole number, like 2")
	}
	return uint32(n), nil
}

func parseOrder(text string) (rows.Order, error) {
	for order := rows.InOrder; order.Known(); order++ {
		if strings.EqualFold(order.String(), text) {
			return order, nil
		}
	}
	return 0, fmt.Errorf("must be %v or %v", rows.InOrder, rows.Shuffled)
}

func parsePolicy(text string) (protocol.LostPolicy, error) {
	var names []string
	for p := protocol.LostRedispatch; p.Known(); p++ {
		if strings.EqualFold(p.String(), text) {
			return p, nil
		}
		names = append(names, p.String())
	}
	return 0, errors.New("must be one of " + strings.Join(names, ", "))
}

// parseShare parses "1%", "0.5 %" and "0,5 %" as a fraction of 1.
func parseShare(text string) (float64, error) {
	number, percent := strings.CutSuffix(text, "%")
	number = strings.Replace(strings.TrimSpace(number), ",", ".", 1)
	v, err := strconv.ParseFloat(number, 64)
	switch {
	case err != nil || !(v >= 0 && v <= 100):
		return 0, errors.New("must be 0% to 100%")
	case !percent && v <= 1:
		return 0, fmt.Errorf("has no percent sign: write %s%% or %s%%", number, strconv.FormatFloat(v*100, 'g', 6, 64))
	case !percent:
		return 0, fmt.Errorf("has no percent sign: write %s%%", number)
	}
	return v / 100, nil
}

// units are units of time with their usual spellings. Each is a multiple of a unit that time.ParseDuration knows: for
// example, a day is 24 times "h".
var units = []struct {
	names []string
	count time.Duration
	of    string
}{
	{[]string{"ns"}, 1, "ns"},
	{[]string{"us", "µs", "μs"}, 1, "us"},
	{[]string{"ms", "msec", "millisecond", "milliseconds"}, 1, "ms"},
	{[]string{"s", "sec", "secs", "second", "seconds"}, 1, "s"},
	{[]string{"m", "min", "mins", "minute", "minutes"}, 1, "m"},
	{[]string{"h", "hr", "hrs", "hour", "hours"}, 1, "h"},
	{[]string{"d", "day", "days"}, 24, "h"},
}

var (
	durationForm = regexp.MustCompile(`^(?:[0-9]*\.?[0-9]+\s*\pL+\s*)+$`)
	durationPart = regexp.MustCompile(`([0-9]*\.?[0-9]+)\s*(\pL+)`)
	plainNumber  = regexp.MustCompile(`^[0-9]+(\.[0-9]+)?$`)
	errDuration  = errors.New("must be a time with its unit, like 250ms, 10s or 1m30s")
)

// parseDuration parses "250ms", "10 s", "1m 30s", "2 hours", and everything that time.ParseDuration accepts.
func parseDuration(text string) (time.Duration, error) {
	if d, err := time.ParseDuration(text); err == nil && d >= 0 {
		return d, nil
	}
	switch {
	case plainNumber.MatchString(text):
		return 0, fmt.Errorf("has no unit: write %ss, %[1]sm or %[1]sms", text)
	case !durationForm.MatchString(text):
		return 0, errDuration
	}
	sum := time.Duration(0)
	for _, part := range durationPart.FindAllStringSubmatch(text, -1) {
		d, err := parseTime(part[1], part[2])
		if err != nil {
			return 0, err
		}
		sum += d
		if sum < 0 {
			return 0, errDuration
		}
	}
	return sum, nil
}

// parseTime parses a number and a unit: "1.5", "hours".
func parseTime(number, unit string) (time.Duration, error) {
	for _, u := range units {
		if !slices.Contains(u.names, strings.ToLower(unit)) {
			continue
		}
		d, err := time.ParseDuration(number + u.of)
		if err != nil || d > math.MaxInt64/u.count {
			return 0, errors.New("is longer than any time that is allowed")
		}
		return d * u.count, nil
	}
	return 0, errDuration
}

var (
	rateForm = regexp.MustCompile(`^([0-9.][0-9., _']*?)\s*(?:(?:r|reqs?|requests?)\s*)?` +
		`(?:(?:/|per\s)\s*(.+)|p([smh]))$`)
	rateCount = regexp.MustCompile(`^[0-9]*(?:\.([0-9]{1,9}))?$`)
	thousands = regexp.MustCompile(`^[1-9][0-9]{0,2}\.[0-9]{3}$`)
)

// ParseRate parses "400/s", "5 / min", "1/250ms", "0.5/s", "400 rps", "400 requests per second".
func ParseRate(text string) (load.Rate, error) {
	if plainNumber.MatchString(text) {
		return load.Rate{}, fmt.Errorf("has no time: write %s/s", text)
	}
	parts := rateForm.FindStringSubmatch(strings.ToLower(text))
	if parts == nil {
		return load.Rate{}, errors.New("must be a number of requests in a time, like 400/s, 5/m or 1/250ms")
	}
	count := strings.ReplaceAll(parts[1], "_", "")
	decimals := rateCount.FindStringSubmatch(count)
	if decimals == nil || thousands.MatchString(count) {
		digits := strings.Map(func(r rune) rune {
			if '0' <= r && r <= '9' {
				return r
			}
			return -1
		}, count)
		return load.Rate{}, fmt.Errorf("must be a number without separators of thousands, like %s/s", digits)
	}
	unit := parts[2] + parts[3]
	if strings.IndexFunc(unit, unicode.IsLetter) == 0 {
		unit = "1" + unit
	}
	per, err := parseDuration(unit)
	if err != nil {
		return load.Rate{}, err
	}
	// A rate consists of integers: 0.5/s is 5 in 10 s.
	n, err := strconv.ParseUint(strings.Replace(count, ".", "", 1), 10, 64)
	scale := uint64(math.Pow10(len(decimals[1])))
	if err != nil || uint64(per) > math.MaxInt64/scale {
		return load.Rate{}, errors.New("is beyond any rate that is allowed")
	}
	for _, divisor := range []uint64{2, 5} {
		for scale%divisor == 0 && n%divisor == 0 && n > 0 {
			scale, n = scale/divisor, n/divisor
		}
	}
	return load.Rate{Count: n, Per: per * time.Duration(scale)}, nil
}
