package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// row holds the measurements of one store or server.
type row struct {
	subject
	version    string
	outcomes   [2]outcome // with and without the subject's safest setting, such as a sync after each write
	same, runs int        // identical runs and all runs when one seed is repeated; 0 for a store
}

// table returns the rows of a package as Markdown.
func table(pkg string, rows []row) string {
	last := map[string]string{"stores": "confirmed", "servers": "runs of one seed that are the same"}[pkg]
	text := fmt.Sprintf("| %s | runs | setting | failures | weaker setting | failures | %s |\n|%s\n",
		strings.TrimSuffix(pkg, "s"), last, strings.Repeat("---|", 7))
	for _, r := range rows {
		confirmed, kinds := r.confirmed()
		last := fmt.Sprintf("%d of %d", confirmed, kinds)
		if r.runs > 0 {
			last = fmt.Sprintf("%d of %d", r.same, r.runs)
		}
		text += fmt.Sprintf("| %s %s | %d | %s | %s | %s | %s | %s |\n", r.name, r.version, r.outcomes[0].runs,
			r.with.text, r.outcomes[0], r.without.text, r.outcomes[1], last)
	}
	return text
}

// confirmed returns how many kinds of failures were reproduced by a build without windtunnel, and how many kinds there
// are.
func (r row) confirmed() (confirmed, kinds int) {
	for _, f := range slices.Concat(r.outcomes[0].failures, r.outcomes[1].failures) {
		kinds++
		if f.confirmed {
			confirmed++
		}
	}
	return confirmed, kinds
}

// verdict returns the words for a failure in the table.
func (f failure) verdict() string {
	switch {
	case f.Store != nil && f.Store.Empty:
		return "empty " + string(f.Store.Verdict)
	case f.Store != nil:
		return string(f.Store.Verdict)
	case f.EndedNode != "":
		return "node ended"
	case f.Kind == "broken invariant":
		return f.Key
	}
	return "other"
}

// String returns how many runs fail in each way: "is broken: 3, loses data: 12".
func (o outcome) String() string {
	times := map[string]int{}
	for _, f := range o.failures {
		times[f.verdict()] += f.Times
	}
	var parts []string
	for _, how := range slices.Sorted(maps.Keys(times)) {
		parts = append(parts, fmt.Sprintf("%s: %d", how, times[how]))
	}
	if len(parts) == 0 {
		return "none"
	}
	return strings.Join(parts, ", ")
}

// judge returns an error for results that point to a defect in windtunnel: no failure with the weaker setting, a
// store's failure that an ordinary build does not confirm, or runs of one seed that differ.
func judge(rows []row) (err error) {
	for _, r := range rows {
		if len(r.outcomes[1].failures) == 0 {
			err = errors.Join(err, fmt.Errorf("%s: nothing was found with the weaker setting", r.name))
		}
		if confirmed, kinds := r.confirmed(); r.runs == 0 && confirmed < kinds {
			err = errors.Join(err, fmt.Errorf("%s: %d of %d failures are confirmed", r.name, confirmed, kinds))
		}
		if r.same < r.runs {
			err = errors.Join(err, fmt.Errorf("%s: %d of %d runs of one seed are the same", r.name, r.same, r.runs))
		}
	}
	return err
}
