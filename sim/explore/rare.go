package explore

import (
	"fmt"
	"slices"
	"strings"
)

// Branch counts the runs that asked whether to take a rare branch (core.Env.Rare), and the runs that took it.
type Branch struct {
	Point        string // the name of the branch
	Asked, Taken uint64
}

func addBranches(sums map[string]Branch, more []Branch) {
	for _, b := range more {
		sum := sums[b.Point]
		sums[b.Point] = Branch{b.Point, sum.Asked + b.Asked, sum.Taken + b.Taken}
	}
}

func sumBranches(lists ...[]Branch) []Branch {
	sums := map[string]Branch{}
	for _, list := range lists {
		addBranches(sums, list)
	}
	return byName(sums)
}

// RareBranches adds up, over the reports of a suite, how often each rare branch was asked about and taken. It
// includes the named points that no run asked about.
func RareBranches(reports []Report, points []string) []Branch {
	var lists [][]Branch
	for _, r := range reports {
		lists = append(lists, r.Rare)
	}
	for _, point := range points {
		lists = append(lists, []Branch{{Point: point}})
	}
	return sumBranches(lists...)
}

// UntakenRare returns one line for each named point that no run of the suite took. Points are a requirement on
// the whole suite, not on single scenarios, because they belong to the program under test.
func UntakenRare(reports []Report, points []string) []string {
	var untaken []string
	for _, b := range RareBranches(reports, points) {
		switch {
		case !slices.Contains(points, b.Point) || b.Taken > 0:
		case b.Asked == 0:
			untaken = append(untaken, fmt.Sprintf("rare branch %q was never asked for", b.Point))
		default:
			untaken = append(untaken, fmt.Sprintf("rare branch %q was never taken: asked for in %d runs",
				b.Point, b.Asked))
		}
	}
	return untaken
}

// DescribeRare returns a text that says, for each rare branch, how many of the runs that asked about it took it,
// over the reports of a suite. It is empty if nothing asks and no point is named.
func DescribeRare(reports []Report, points []string) string {
	var texts []string
	for _, b := range RareBranches(reports, points) {
		texts = append(texts, fmt.Sprintf("%s in %d of %d", b.Point, b.Taken, b.Asked))
	}
	if texts == nil {
		return ""
	}
	var list strings.Builder
	writeList(&list, "taken", texts)
	return "rare branches, in runs that took them of those that asked\n" + list.String()
}

// DescribeSiteFaults describes the faults that the simulator injects at call sites, such as delaying or refusing a
// call. It counts the faults that runs of a suite have injected, and lists the faults that were possible but never
// injected. It is empty if no run has had such faults turned on.
func DescribeSiteFaults(reports []Report) string {
	var lists [][]Branch
	for _, r := range reports {
		lists = append(lists, r.SiteFaults)
	}
	all := sumBranches(lists...)
	if len(all) == 0 {
		return ""
	}
	var missing strings.Builder
	injected := 0
	for _, b := range all {
		if b.Taken > 0 {
			injected++
		} else {
			fmt.Fprintf(&missing, "  never %s\n", b.Point)
		}
	}
	return fmt.Sprintf("faults at call sites: %d different ones were injected\n%s", injected, &missing)
}
