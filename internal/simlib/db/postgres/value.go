package postgres

import (
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/simlib/db/sqltext"
)

// The OIDs of built-in types.
const (
	typeBool        = 16
	typeInt8        = 20
	typeInt2        = 21
	typeInt4        = 23
	typeOID         = 26
	typeFloat4      = 700
	typeFloat8      = 701
	typeDate        = 1082
	typeTimestamp   = 1114
	typeTimestampTZ = 1184
	typeInterval    = 1186
	typeNumeric     = 1700
	typeUUID        = 2950
	typeJSONB       = 3802
)

// elementTypes maps the OIDs of common array types to the OIDs of their elements.
var elementTypes = map[int]int{
	1000: typeBool, 1005: typeInt2, 1007: typeInt4, 1016: typeInt8, 1009: 25, 1015: 1043, 1022: typeFloat8,
	1185: typeTimestampTZ, 1231: typeNumeric, 2951: typeUUID, 3807: typeJSONB,
}

// literals returns values as SQL literals. A format is 0 for text and 1 for binary. If formats has one element, it
// applies to all values; if it is empty, all are text.
func literals(values [][]byte, types, formats []int) []string {
	all := make([]string, len(values))
	for i, value := range values {
		oid := 0
		if i < len(types) {
			oid = types[i]
		}
		switch {
		case value == nil:
			all[i] = "NULL"
		case len(formats) > 0 && formats[min(i, len(formats)-1)] == 1:
			all[i] = binaryLiteral(value, oid)
		default:
			all[i] = textLiteral(value, oid)
		}
	}
	return all
}

func textLiteral(value []byte, oid int) string {
	switch oid {
	case typeInt2, typeInt4, typeInt8, typeOID, typeFloat4, typeFloat8, typeNumeric:
		if sqltext.IsText(value) {
			return sqltext.Printable(string(value))
		}
	}
	return dialect.Quote(value)
}

// postgresEpoch is what binary dates and timestamps count from.
var postgresEpoch = time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)

// binaryLiteral decodes a value in the binary format. The type fields is a byte slice whose methods consume its bytes.
func binaryLiteral(value fields, oid int) string {
	switch oid {
	case typeBool:
		return strconv.FormatBool(value.unsigned(1) != 0)
	case typeInt2:
		return strconv.Itoa(int(int16(value.uint16())))
	case typeInt4:
		return strconv.Itoa(value.int32())
	case typeInt8, typeOID:
		return strconv.FormatInt(int64(value.unsigned(8)), 10)
	case typeFloat4:
		return fmt.Sprint(math.Float32frombits(uint32(value.unsigned(4))))
	case typeFloat8:
		return fmt.Sprint(math.Float64frombits(value.unsigned(8)))
	case typeDate:
		return postgresEpoch.AddDate(0, 0, value.int32()).Format("'2006-01-02'")
	case typeTimestamp, typeTimestampTZ:
		at := time.UnixMicro(postgresEpoch.UnixMicro() + int64(value.unsigned(8)))
		return at.UTC().Format("'2006-01-02 15:04:05.999999'")
	case typeInterval:
		return intervalLiteral(value)
	case typeNumeric:
		return numericLiteral(value)
	case typeUUID:
		return fmt.Sprintf("'%x-%x-%x-%x-%x'",
			value.take(4), value.take(2), value.take(2), value.take(2), value.take(6))
	case typeJSONB:
		value.take(1) // the version of the JSONB format
	}
	if element, ok := elementTypes[oid]; ok {
		return arrayLiteral(value, element)
	}
	return dialect.Quote(value)
}

func intervalLiteral(value fields) string {
	seconds := strconv.FormatFloat(float64(int64(value.unsigned(8)))/1e6, 'f', -1, 64)
	days, months := value.int32(), value.int32()
	if days == 0 && months == 0 {
		return "'" + seconds + " seconds'"
	}
	return fmt.Sprintf("'%d months %d days %s seconds'", months, days, seconds)
}

// numericLiteral reads digits to the base 10,000. The weight is the exponent of the first digit.
func numericLiteral(value fields) string {
	const base, negative, maxDigits = 10_000, 0x4000, 100
	count, weight, sign, scale := value.uint16(), int(int16(value.uint16())), value.uint16(), value.uint16()
	exponent := weight - count + 1
	if sign&^negative != 0 || max(count, exponent, -exponent, scale) > maxDigits {
		return "<numeric>"
	}
	number := new(big.Rat)
	for range count {
		number.Mul(number, big.NewRat(base, 1)).Add(number, big.NewRat(int64(value.uint16()), 1))
	}
	for ; exponent > 0; exponent-- {
		number.Mul(number, big.NewRat(base, 1))
	}
	for ; exponent < 0; exponent++ {
		number.Mul(number, big.NewRat(1, base))
	}
	if sign == negative {
		number.Neg(number)
	}
	return number.FloatString(scale)
}

// arrayLiteral lists the elements of all dimensions.
func arrayLiteral(value fields, element int) string {
	const flagsAndType, bounds = 8, 8
	dimensions := value.int32()
	value.take(flagsAndType)
	value.take(min(dimensions, len(value)) * bounds)
	var all []string
	for len(value) > 0 {
		all = append(all, literals([][]byte{value.value()}, []int{element}, []int{1})...)
	}
	return "ARRAY[" + strings.Join(all, ", ") + "]"
}
