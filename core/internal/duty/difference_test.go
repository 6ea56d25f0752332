package duty

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestDifferenceNamesTheFirstFieldThatIsNotIgnored(t *testing.T) {
	type part struct{ count, cache int }
	type whole struct {
		parts []part
		next  *part
	}
	a := whole{parts: []part{{1, 1}, {2, 2}}, next: &part{count: 3}}
	for want, b := range map[string]whole{
		"":                             {parts: []part{{1, 9}, {2, 9}}, next: &part{count: 3}},
		".parts[1].count is 2 and 4":   {parts: []part{{1, 9}, {4, 2}}, next: &part{count: 5}},
		".parts has 2 and 0 elements":  {next: &part{count: 3}},
		".next is set: true and false": {parts: a.parts},
		".next.count is 3 and 0":       {parts: a.parts, next: &part{}},
	} {
		assert.Equal(t, want, Difference(&a, &b, []string{"part.cache"}))
	}
}
