package results

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// CausesOf returns the causes of an outcome, such as "failed", the most frequent first.
func CausesOf(all []Cause, outcome string) []Cause {
	return slices.DeleteFunc(slices.Clone(all), func(c Cause) bool { return c.Outcome != outcome || c.Count == 0 })
}

// NotSentCauses returns why requests were not sent, in words, the most frequent cause first.
func (d *Document) NotSentCauses() []Cause {
	all := CausesOf(d.Causes, "not_sent") // These causes explain no_resources in more detail.
	isExplained := len(all) > 0
	for _, reason := range slices.Sorted(maps.Keys(d.NotSent)) {
		if n := d.NotSent[reason]; n > 0 && (reason != "no_resources" || !isExplained) {
			all = append(all, Cause{Outcome: "not_sent", Cause: reasonText(reason, len(d.Changes) > 0), Count: n})
		}
	}
	slices.SortStableFunc(all, func(a, b Cause) int { return cmp.Compare(b.Count, a.Count) })
	return all
}

// reasonText describes a key of Document.NotSent. wasChanged means that the load was changed while it ran.
func reasonText(reason string, wasChanged bool) string {
	switch {
	case reason == "not_started":
		return "too many requests were in flight already"
	case reason == "no_resources":
		return "no files, ports or memory were left"
	case reason == "cut_off" && wasChanged:
		return "a change of the load reached their worker too late, or its manager did not respond"
	case reason == "cut_off":
		return "the worker stopped, because its manager did not respond"
	case reason == "cancelled" && wasChanged:
		return "the job ended first, or a change of the load reached their worker too late"
	case reason == "cancelled":
		return "the job ended first"
	case reason == "worker_lost":
		return "the worker was lost, and no other had taken over yet"
	case reason == "not_run":
		return "never started"
	}
	return strings.ReplaceAll(reason, "_", " ")
}
