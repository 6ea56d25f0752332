package sqlitefile

import (
	"encoding/hex"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// affinity is the type to which a column converts its values; see https://sqlite.org/datatype3.html.
type affinity int

const (
	noAffinity affinity = iota
	textAffinity
	numericAffinity // INTEGER stores the same values as NUMERIC.
	realAffinity
)

func affinityOf(typeName string, isStrict bool) affinity {
	has := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(typeName, part) })
	}
	switch {
	case has("int"):
		return numericAffinity
	case has("char", "clob", "text"):
		return textAffinity
	case has("blob"), typeName == "", typeName == "any" && isStrict:
		return noAffinity
	case has("real", "floa", "doub"): //nolint:misspell // SQLite's own rule
		return realAffinity
	}
	return numericAffinity
}

// parseColumn reads the definition of a column. Its type is all that stands before the first constraint.
func parseColumn(sql string, part words, isStrict bool) Column {
	constraints := strings.Fields("constraint primary not null unique check default collate references as deferrable")
	var typeWords []string
	for _, w := range part[1:] {
		if slices.ContainsFunc(constraints, w.is) {
			break
		}
		typeWords = append(typeWords, lower(w.unquoted()))
	}
	typeName := strings.Join(typeWords, " ")
	c := Column{
		Name: part[0].unquoted(), affinity: affinityOf(typeName, isStrict), collation: part.collation(),
		mayBeRowID: typeName == "integer" && !part.from("primary").at(2).is("desc"),
	}
	for i, w := range part {
		if w.is("default") && !part.at(i-1).is("set") { // A foreign key may have ON DELETE SET DEFAULT.
			c.defaultValue = c.affinity.defaultOf(sql, part[i+1:].unwrapped(sql))
		}
	}
	return c
}

var numberLiteral = regexp.MustCompile(`^(?i)[-+]?\s*(0x[\da-f]+|(\d+\.?\d*|\.\d+)(e[-+]?\d+)?)`)

// defaultOf returns the value of a DEFAULT clause. constant has the tokens of sql that follow the keyword.
func (a affinity) defaultOf(sql string, constant words) Value {
	first := constant.at(0)
	number := strings.Join(strings.Fields(numberLiteral.FindString(sql[first.end-len(first.text):])), "")
	switch {
	case first.text == "", first.is("null"):
		return Value{}
	case first.is("true"):
		return Value{Type: Integer, Integer: 1}
	case first.is("false"):
		return Value{Type: Integer}
	case strings.HasPrefix(lower(first.text), "x'"):
		data, _ := hex.DecodeString(strings.Trim(first.text[1:], "'")) // SQLite has accepted the literal.
		return Value{Type: Blob, Bytes: string(data)}
	case number == "":
		return a.convert(first.unquoted())
	}
	base := 10
	if strings.ContainsAny(number, "xX") {
		base = 0
	}
	if n, err := strconv.ParseInt(number, base, 32); err == nil {
		number = strconv.FormatInt(n, 10)
	}
	if a == noAffinity {
		return numericAffinity.convert(number)
	}
	return a.convert(strings.TrimPrefix(number, "+"))
}

// convert returns what a column stores for a text.
func (a affinity) convert(text string) Value {
	number := strings.TrimSpace(text)
	real, err := strconv.ParseFloat(number, 64)
	if a == noAffinity || a == textAffinity || err != nil || numberLiteral.FindString(number) != number {
		return Value{Type: Text, Bytes: text}
	}
	if n, err := strconv.ParseInt(number, 10, 64); err == nil {
		return Value{Type: Integer, Integer: n}
	}
	if real == math.Trunc(real) && math.Abs(real) < math.MaxInt64 {
		return Value{Type: Integer, Integer: int64(real)}
	}
	return Value{Type: Real, Real: real}
}
