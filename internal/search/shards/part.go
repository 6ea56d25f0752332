package shards

// Part returns a shard's share of a list that belongs to one of its tests, such as the entries of a corpus. tests is
// the number of tests in the whole search. The share is the whole list unless several shards have that test; see Share.
func Part[T any](s Shard, tests int, all []T) []T {
	sharers := (s.Count() - s.index%tests + tests - 1) / tests // the number of shards that have this test
	var own []T
	for i := s.index / tests; i < len(all); i += sharers {
		own = append(own, all[i])
	}
	return own
}
