package shards

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
)

// maxShards is the largest number of shards of a search.
const maxShards = 10_000

// Shard is one of the independent processes among which a search is divided. The zero value is the whole search, like
// 1/1.
type Shard struct{ index, others int } // index counts from 0; others is the number of other shards

// Count returns the number of shards of the search.
func (s Shard) Count() int { return s.others + 1 }

func (s Shard) String() string { return fmt.Sprintf("%d/%d", s.index+1, s.Count()) }

func (s Shard) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

func (s *Shard) UnmarshalText(text []byte) error {
	before, after, _ := strings.Cut(string(text), "/")
	i, badIndex := strconv.Atoi(before)
	n, badCount := strconv.Atoi(after)
	if badIndex != nil || badCount != nil || i < 1 || i > n || n > maxShards {
		return fmt.Errorf("shard %q must be I/N, with I from 1 to N and N at most %d", text, maxShards)
	}
	*s = Shard{i - 1, n - 1}
	return nil
}

// Base returns the base seed of the shard, from which the seeds of its runs are derived, given the base seed of the
// search. The first shard uses the search's seed. The other shards' seeds come from PCG streams that explore.SeedAt
// never uses, so two shards share a seed only as often as two random numbers of 53 bits are equal.
func (s Shard) Base(search uint64) uint64 {
	if s.index == 0 {
		return search
	}
	return max(1, rand.NewPCG(search, 1<<63|uint64(s.index)).Uint64()>>11)
}

// Share returns the tests of a shard. All shards must pass the same list. If there are more shards than tests, several
// shards get the same test.
func Share[T any](s Shard, tests []T) []T {
	if len(tests) == 0 {
		return nil
	}
	var own []T
	for i := s.index % len(tests); i < len(tests); i += s.Count() {
		own = append(own, tests[i])
	}
	return own
}
