package equivalence

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Most responses that differ from every serial order are harmless, as when two deletions both succeed. This file finds
// an exception: a secret that each serial order hands out once, and that two responses contain.

// Client is what the sender of the requests knows, and what its concurrent requests are for.
type Client struct {
	Sent, Received []string // the bodies of its earlier requests and responses
	Requests       []string // the URLs and the bodies of the concurrent requests that are being checked
	OnlyReads      bool     // The concurrent requests have safe methods, such as GET.
	Headers        []string // the Response.Header of its earlier responses
	LogsIn         bool     // The requests' names, such as "login", suggest that they fetch a credential.
}

// sentPlace is the source that is reported for a secret that the client has sent, and that the service does not store
// in plain text.
const sentPlace = "an earlier request"

var credentialColumn = regexp.MustCompile(
	`(?i)(secret|password|token|otp|(api|access|private|secret|licen[cs]e|recovery|backup)_?(key|code))s?$`)

// DisclosedTwice returns the source of a secret, as in "notes.text", that several responses of a run contain, and
// exactly one response of each serial order. It is empty if there is none.
func (c *Check) DisclosedTwice(run Run, client Client) (place string, _ error) {
	order, counts := make([]int, len(run.Responses)), client.countDisclosures(run)
	for i := range order {
		order[i] = i
	}
	for _, place := range slices.Sorted(maps.Keys(counts)) {
		isNotOnce := func(order []int) bool { return client.countDisclosures(*c.serial(order).run)[place] != 1 }
		if counts[place] > 1 && !slices.ContainsFunc(Permutations(order), isNotOnce) {
			return place, c.err
		}
	}
	return "", c.err
}

// countDisclosures returns for each source of secrets the highest number of responses that contain one of its values.
// Runs are compared by source, because each may have other values.
func (c Client) countDisclosures(run Run) map[string]int {
	var responses []string
	for _, r := range run.Responses {
		if r.Outcome == Responded && !r.refuses() {
			responses = append(responses, strings.Join(responseNode(r).values(), "\n"))
		}
	}
	counts := map[string]int{}
	c.visitSecrets(run, func(place, value string) {
		_, isTime := parseTime(value, run.Started)
		if len(value) >= minRandomLength && !isTime && countContaining(c.Requests, value) == 0 {
			counts[place] = max(counts[place], countContaining(responses, value))
		}
	})
	return counts
}

// visitSecrets calls visit with the values that the requests have erased from the database, and with the credentials in
// the rows that they have changed. A write often responds with its whole row, so for writes a value counts as a secret
// only if the client has not received it before.
func (c Client) visitSecrets(run Run, visit func(place, value string)) {
	isNew := func(value string) bool { return countContaining(c.Received, value) == 0 }
	hasErased := false
	for _, name := range storedTables(run.Before) {
		start, end := run.Before.Tables[name], run.After.Tables[name]
		changed := countRows(slices.All(end.Rows)).remainder(slices.All(start.Rows)) // changed or deleted rows
		for i, column := range start.Columns {
			erases := len(changed) > 0 && end.countFilled(i) < start.countFilled(i)
			hasErased = hasErased || erases
			for _, row := range changed {
				value := start.Rows[row].Values[i].Text
				isContent := erases && !column.Key && column.Sequence == "" && (c.OnlyReads || isNew(value))
				if isContent && !run.After.contains(value) ||
					credentialColumn.MatchString(column.Name) && isNew(value) {
					visit(name+"."+column.Name, value)
				}
			}
		}
	}
	for _, body := range c.Sent {
		for _, value := range textNode(body, false).values() {
			if hasErased && (c.OnlyReads || isNew(value)) && !run.Before.contains(value) {
				visit(sentPlace, value)
			}
		}
	}
}

// values returns the texts of the leaves, without the keys of JSON objects.
func (n *node) values() (texts []string) {
	// "eyJ" begins a JWT, which counts as one value; see stringNode.
	if n.shape == leaf || strings.HasPrefix(n.text, "eyJ") {
		return []string{n.text}
	}
	for i, child := range n.children {
		if isKey := i == 0 && child.text == n.name; !isKey {
			texts = append(texts, child.values()...)
		}
	}
	return texts
}

func (t Table) countFilled(column int) (count int) {
	for _, row := range t.Rows {
		if v := row.Values[column]; !v.Null && v.Text != "" {
			count++
		}
	}
	return count
}

// contains reports whether a text is part of a stored value.
func (s State) contains(text string) bool {
	return slices.ContainsFunc(storedTables(s), func(name string) bool {
		return slices.ContainsFunc(s.Tables[name].Rows, func(row Row) bool {
			return slices.ContainsFunc(row.Values, func(v Value) bool { return strings.Contains(v.Text, text) })
		})
	})
}

func countContaining(texts []string, part string) (count int) {
	for _, text := range texts {
		if strings.Contains(text, part) {
			count++
		}
	}
	return count
}
