package narrative

import (
	"cmp"
	"slices"
	"strings"
)

// ShowNoCause reports whether the database statements of a run show no cause of its failure: they form no anomaly, and
// the run has no concurrent requests, whose statements would be in OfRequests. It is true for nil.
func (all *Statements) ShowNoCause() bool {
	return all == nil || all.Anomaly == "" && len(all.OfRequests) == 0
}

// Essential returns at most n of the statements in all.Shown, in their order, and nil for nil. It prefers the
// statements that race or go wrong, then statements about the tables that the failure names, and then the latest
// statements.
func (all *Statements) Essential(n int) *Statements {
	if all == nil {
		return nil
	}
	// The ranks, from the most to the least important, are decisive, closest, adjacent, supporting and background.
	rankOf := func(s Statement) rank {
		races := slices.ContainsFunc(all.OfRequests, func(other Statement) bool {
			return (other.Races || other.Failed) && other.At == s.At && other.Text == s.Text
		})
		words := wordsOf(s.Text)
		verb := strings.ToLower(strings.Fields(s.Text + " ;")[0])
		named := slices.ContainsFunc(wordsOf(s.message), func(word string) bool {
			at := slices.Index(words, word)
			return at > 0 && slices.Contains([]string{"from", "into", "update", "join"}, words[at-1])
		})
		switch {
		case races || s.Lost || s.Waited > 0 || s.Result == "" || strings.HasPrefix(s.Result, "ERROR"):
			return decisive
		case named:
			return closest
		case slices.Contains([]string{"begin", "start"}, verb):
			return background
		case slices.Contains([]string{"commit", "rollback"}, verb):
			return supporting
		}
		return adjacent
	}
	order, ranks := make([]int, len(all.Shown)), make([]rank, len(all.Shown))
	for i, s := range all.Shown {
		order[i], ranks[i] = i, rankOf(s)
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(cmp.Compare(ranks[a], ranks[b]), b-a) })
	essential := Statements{Anomaly: all.Anomaly, Total: all.Total, unaligned: true}
	for _, i := range slices.Sorted(slices.Values(order[:min(n, len(order))])) {
		essential.Shown = append(essential.Shown, all.Shown[i])
	}
	return &essential
}
