package shards

// Part returns a shard's part of what belongs to one of its tests, such as the entries of a corpus. tests is the number
// of the tests of all shards. It is everything, unless several shards have that test; see Share.
func Part[T any](s Shard, tests int, all []T) []T {
	sharers := (s.Count() - s.index%tests + tests - 1) / tests
	var own []T
	for i := s.index / tests; i < len(all); i += sharers {
		own = append(own, all[i])
	}
	return own
}
