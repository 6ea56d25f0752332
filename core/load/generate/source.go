package generate

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math/bits"
	"strconv"
	"time"
)

// Source generates the values, such as UUIDs and random numbers, for the placeholders in a workflow's requests. It may
// be used from any number of goroutines.
type Source struct{ seed [sha256.Size]byte }

// NewSource returns a source. The same seeds give the same values.
func NewSource(seeds ...string) *Source {
	return &Source{sha256.Sum256(fmt.Appendf(nil, "%q", seeds))}
}

// Iteration makes the values of one iteration. Only one goroutine may use it.
type Iteration struct {
	source *Source
	number uint64
	drawn  uint64 // the number of random blocks that next has returned
}

// Iteration returns the value generator of an iteration, given its number in the whole workflow, from 0.
func (s *Source) Iteration(number uint64) Iteration { return Iteration{source: s, number: number} }

// draw returns the iteration's nth block of random bytes.
func (i *Iteration) draw(n uint64) [sha256.Size]byte {
	input := make([]byte, 0, sha256.Size+16)
	input = append(input, i.source.seed[:]...)
	input = binary.LittleEndian.AppendUint64(input, i.number)
	return sha256.Sum256(binary.LittleEndian.AppendUint64(input, n))
}

// next returns the next random bytes. Block 0 is reserved for sameUUID, the UUID that stays the same throughout an
// iteration.
func (i *Iteration) next() [sha256.Size]byte {
	i.drawn++
	return i.draw(i.drawn)
}

// below returns a uniform random number below n, or any uint64 if n is 0.
func below(n uint64, drawn [sha256.Size]byte) uint64 {
	random := binary.LittleEndian.Uint64(drawn[:])
	if n == 0 {
		return random
	}
	high, _ := bits.Mul64(random, n)
	return high
}

// Fraction returns a uniform random number in [0, 1).
func (i *Iteration) Fraction() float64 { return float64(below(1<<53, i.next())) / (1 << 53) }

// Value returns a value of an expression. at is the current time.
func (i *Iteration) Value(e Expression, at time.Time) string {
	switch e.kind {
	case sameUUID:
		return uuid(i.draw(0))
	case newUUID:
		return uuid(i.next())
	case counter:
		return strconv.FormatUint(i.number+1, 10)
	case randomInt:
		return strconv.FormatInt(e.from+int64(below(uint64(e.to-e.from)+1, i.next())), 10)
	case randomChoice:
		return e.choices[below(uint64(len(e.choices)), i.next())]
	case randomString:
		return i.text(e.length)
	case now:
		at = at.Add(e.offset).UTC()
		if layout, _ := layoutOf(e.format); layout != "" {
			return at.Format(layout)
		}
		if e.format == ".ms" {
			return strconv.FormatInt(at.UnixMilli(), 10)
		}
		return strconv.FormatInt(at.Unix(), 10)
	}
	return ""
}

// text returns random letters and digits.
func (i *Iteration) text(length int) string {
	const characters = "abcdefghijklmnopqrstuvwxyz0123456789"
	out := make([]byte, 0, length)
	for len(out) < length {
		for _, b := range i.next() {
			if limit := 256 / len(characters) * len(characters); int(b) < limit && len(out) < length {
				out = append(out, characters[int(b)%len(characters)])
			}
		}
	}
	return string(out)
}

// uuid returns random bytes as a UUID (RFC 9562, version 4).
func uuid(random [sha256.Size]byte) string {
	random[6], random[8] = random[6]&0x0f|0x40, random[8]&0x3f|0x80
	text := hex.EncodeToString(random[:16])
	return text[:8] + "-" + text[8:12] + "-" + text[12:16] + "-" + text[16:20] + "-" + text[20:]
}
