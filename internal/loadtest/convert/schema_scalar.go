package convert

import (
	"encoding/base64"
	"fmt"
	"math/big"
	"net/mail"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/load/generate"
)

// format is a supported value of the JSON Schema keyword "format".
type format struct {
	isNumeric   bool // it applies to numbers, too; gRPC gateways write large ones as strings
	accepts     func(text string) bool
	sample      string
	placeholder string // a job file expression that generates values like the sample, or ""
}

var formats = map[string]format{
	"uuid": {
		false, regexp.MustCompile(`^(?i)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`).MatchString,
		"00000000-0000-4000-8000-000000000000", "${uuid()}",
	},
	"date":      {false, isTime(time.DateOnly), "2026-01-01", "${now.date}"},
	"date-time": {false, isTime(time.RFC3339), "2026-01-01T00:00:00.000Z", "${now.iso}"},
	"email":     {false, parses(mail.ParseAddress), "user-1@example.com", "user-${counter}@example.com"},
	"uri":       {false, parses(url.Parse), "https://example.com/", ""},
	"url":       {false, parses(url.Parse), "https://example.com/", ""},
	"hostname":  {false, regexp.MustCompile(`^[A-Za-z0-9.-]+$`).MatchString, "example.com", ""},
	"ipv4":      {false, isAddress(netip.Addr.Is4), "192.0.2.1", ""},
	"ipv6":      {false, isAddress(netip.Addr.Is6), "2001:db8::1", ""},
	"byte":      {false, parses(base64.StdEncoding.DecodeString), "ZGF0YQ==", ""},
	"int32":     {true, isInteger(32), "1", ""},
	"int64":     {true, isInteger(64), "1", ""},
	"uint32":    {true, isUnsigned(32), "1", ""},
	"uint64":    {true, isUnsigned(64), "1", ""},
	"float":     {}, "double": {}, "password": {}, "binary": {},
}

func parses[T any](parse func(string) (T, error)) func(string) bool {
	return func(text string) bool {
		_, err := parse(text)
		return err == nil
	}
}

func isTime(layout string) func(string) bool {
	return parses(func(text string) (time.Time, error) { return time.Parse(layout, text) })
}

func isInteger(bits int) func(string) bool {
	return parses(func(text string) (int64, error) { return strconv.ParseInt(text, 10, bits) })
}

func isUnsigned(bits int) func(string) bool {
	return parses(func(text string) (uint64, error) { return strconv.ParseUint(text, 10, bits) })
}

func isAddress(hasVersion func(netip.Addr) bool) func(string) bool {
	return func(text string) bool {
		address, err := netip.ParseAddr(text)
		return err == nil && hasVersion(address)
	}
}

// check reports whether a value has the format: always, or perhaps. For a placeholder, atExtremes tests its smallest
// and its largest result. check never returns fitNever: a server may ignore formats, so the keywords "oneOf" and "not"
// cannot rely on a mismatch.
func (f format) check(v *value) fit {
	if f.accepts == nil || v.kind != kindString && (v.kind != kindNumber || !f.isNumeric) {
		return fitAlways
	}
	return max(fitUnknown, atExtremes(v, f.accepts))
}

// strings returns candidates for a string: a placeholder for random values, and constants in case random values may
// violate the schemas. variant selects other constants.
func (g *generator) strings(all []*node, variant int) (candidates []*value) {
	isFile := false
	for _, schema := range all {
		name := schema.peekText("format")
		isFile = isFile || name == "binary" || schema.peekText("type") == "file" ||
			schema.peek("contentMediaType") != nil
		f := formats[name]
		if f.placeholder != "" {
			largest := strings.Replace(f.sample, "user-1", "user-1000000000", 1) // the counter grows
			candidates = append(candidates,
				&value{kind: kindString, text: f.sample, largest: largest, placeholder: f.placeholder})
		}
		if f.sample != "" {
			candidates = append(candidates, &value{kind: kindString, text: f.sample})
		}
	}
	const usualLength = 8
	least, most := countRange(all, "minLength", "maxLength")
	length := max(least, min(usualLength, most))
	if !g.spendBudget(length / bytesPerStep) { // the generator has exceeded its limit of work
		return nil
	}
	if sample := strings.Repeat("a", length); length > 0 && length <= generate.MaxString {
		candidates = append(candidates, &value{
			kind: kindString, text: sample, largest: sample, placeholder: fmt.Sprintf("${random.string(%d)}", length),
		})
	}
	for _, letter := range []int{'a' + variant%26, '1' + variant%9, 'A' + variant%26} {
		candidates = append(candidates, &value{kind: kindString, text: strings.Repeat(string(rune(letter)), length)})
	}
	for _, v := range candidates {
		v.isFile = isFile
	}
	return candidates
}

// numberRange returns the tightest bounds of the schemas, inclusive or not. A missing bound is nil.
func numberRange(all []*node) (low, high *big.Rat) {
	for _, schema := range all {
		for _, keyword := range []string{"minimum", "exclusiveMinimum"} {
			if bound := parseExact(schema.peekText(keyword)); bound != nil && (low == nil || bound.Cmp(low) > 0) {
				low = bound
			}
		}
		for _, keyword := range []string{"maximum", "exclusiveMaximum"} {
			if bound := parseExact(schema.peekText(keyword)); bound != nil && (high == nil || bound.Cmp(high) < 0) {
				high = bound
			}
		}
	}
	return low, high
}

func floor(x *big.Rat) *big.Rat { return new(big.Rat).SetInt(new(big.Int).Div(x.Num(), x.Denom())) }

func plus(x *big.Rat, n int) *big.Rat { return new(big.Rat).Add(x, big.NewRat(int64(n), 1)) }

// numbers returns candidates for a number: a placeholder for random integers, from 1 to 100 if the bounds allow it, and
// constants in case random integers violate the schemas. variant selects other constants.
func numbers(all []*node, variant int) (candidates []*value) {
	const span = 99
	low, high := numberRange(all)
	from := big.NewRat(1, 1)
	if high != nil && high.Cmp(from) <= 0 {
		from = plus(high, -span)
	}
	if low != nil && low.Cmp(from) > 0 {
		from = low
	}
	to := plus(from, span)
	if high != nil && high.Cmp(to) < 0 {
		to = high
	}
	for _, inset := range [][2]int{{0, 0}, {1, 0}, {0, 1}, {1, 1}} { // a bound may be exclusive, or no integer
		first, last := plus(floor(from), inset[0]).Num(), plus(floor(to), -inset[1]).Num()
		if first.IsInt64() && last.IsInt64() && first.Cmp(last) < 0 {
			candidates = append(candidates, &value{
				kind: kindNumber, text: first.String(), largest: last.String(),
				placeholder: fmt.Sprintf("${random.int(%v,%v)}", first, last),
			})
		}
	}
	step := big.NewRat(1, 1)
	for _, schema := range all {
		if factor := parseExact(schema.peekText("multipleOf")); factor != nil && factor.Sign() > 0 {
			step.Mul(step, factor)
		}
	}
	var constants []*big.Rat
	for _, unit := range []*big.Rat{new(big.Rat).SetInt(step.Num()), step} { // integers first
		for _, offset := range []int{0, 1, 2} {
			multiple := plus(floor(new(big.Rat).Quo(from, unit)), variant+offset)
			constants = append(constants, multiple.Mul(multiple, unit))
		}
	}
	middle := new(big.Rat).Add(from, to)
	for _, constant := range slices.Concat(constants, []*big.Rat{middle.Quo(middle, big.NewRat(2, 1)), from, to}) {
		digits, _ := constant.FloatPrec()
		candidates = append(candidates, &value{kind: kindNumber, text: constant.FloatString(digits)})
	}
	return candidates
}
