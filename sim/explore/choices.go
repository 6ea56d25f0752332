package explore

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore/internal/shrink"
)

// Choices maps choice.Choice.Key to the answer, for the choices of a run that did not get the default answer.
// In JSON they are grouped by stream, a numbered sequence of related choices. Each stream has one line of number=answer
// pairs, so that a diff shows which stream changed:
//
//	"pick g1#0/push": "17=3 18=1"
type Choices map[string]int

// MarshalJSON writes the streams sorted by name, and the choices of a stream sorted by number.
func (c Choices) MarshalJSON() ([]byte, error) {
	type question struct {
		n      uint64
		answer int
	}
	streams := map[string][]question{}
	for key, answer := range c {
		stream, n, ok := choice.SplitKey(key)
		if !ok {
			return nil, fmt.Errorf("choice %q does not end in its number", key)
		}
		streams[stream] = append(streams[stream], question{n, answer})
	}
	lines := make(map[string]string, len(streams))
	for stream, questions := range streams {
		slices.SortFunc(questions, func(a, b question) int {
			if a.n < b.n {
				return -1
			}
			return 1
		})
		var line []byte
		for _, q := range questions {
			if len(line) > 0 {
				line = append(line, ' ')
			}
			line = strconv.AppendUint(line, q.n, 10)
			line = append(line, '=')
			line = strconv.AppendInt(line, int64(q.answer), 10)
		}
		lines[stream] = string(line)
	}
	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(lines); err != nil { // Encode sorts the keys of a map
		return nil, err
	}
	return []byte(b.String()), nil
}

// UnmarshalJSON reads the format of MarshalJSON. Its errors name the stream and the word that cannot be parsed.
func (c *Choices) UnmarshalJSON(data []byte) error {
	var lines map[string]string
	if err := json.Unmarshal(data, &lines); err != nil {
		return err
	}
	all := Choices{}
	for stream, line := range lines {
		for word := range strings.FieldsSeq(line) {
			number, answer, _ := strings.Cut(word, "=")
			n, err := strconv.ParseUint(number, 10, 64)
			if err != nil {
				return fmt.Errorf("choices[%q]: %q is not number=answer", stream, word)
			}
			value, err := strconv.ParseUint(answer, 10, 32)
			if err != nil {
				return fmt.Errorf("choices[%q]: %q is not number=answer", stream, word)
			}
			key := choice.JoinKey(stream, n)
			if _, twice := all[key]; twice {
				return fmt.Errorf("choices[%q]: %d is there twice", stream, n)
			}
			all[key] = int(value)
		}
	}
	*c = all
	return nil
}

// without returns the choices except one.
func (c Choices) without(key string) Choices {
	rest := maps.Clone(c)
	delete(rest, key)
	return rest
}

// streams returns the names of the streams, each preceded by the kind of its choices, such as "pick". They are in the
// order in which shrinking tries them (shrink.Keys).
func (c Choices) streams() []string {
	var streams []string
	for _, key := range shrink.Keys(c) {
		stream, _, _ := choice.SplitKey(key)
		streams = append(streams, stream)
	}
	return slices.Compact(streams)
}
