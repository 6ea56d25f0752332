// Package audit checks the result of a load test, for the tests of the command.
//
// A result must match its schema, its numbers must add up, and it must explain what the target has counted: requests
// without a response may or may not have arrived, and the requests of a lost worker are known only by a bound. The
// tests with real processes and those with simulated machines judge by the same rules.
//
//simvet:outside it serves tests
package audit

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// Schema is the schema of results.json.
type Schema struct{ rules *jsonschema.Resolved }

// ReadSchema reads docs/results.schema.json.
func ReadSchema(path string) (Schema, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return Schema{}, err
	}
	var schema jsonschema.Schema
	if err := json.Unmarshal(text, &schema); err != nil {
		return Schema{}, fmt.Errorf("%s: %w", path, err)
	}
	rules, err := schema.Resolve(nil)
	return Schema{rules}, err
}

// Parse returns a result that matches the schema.
func (s Schema) Parse(data []byte) (*results.Document, error) {
	var document any
	if err := json.Unmarshal(data, &document); err != nil {
		return nil, err
	}
	if err := s.rules.Validate(document); err != nil {
		return nil, err
	}
	return results.Parse("results.json", data)
}

// Sum returns the last line of the reconciliation, the table that accounts for every planned request. That line has the
// sums. For a job that never started, Sum returns a zero line.
func Sum(r *results.Document) results.Line {
	if len(r.Reconciliation) == 0 {
		return results.Line{}
	}
	return r.Reconciliation[len(r.Reconciliation)-1]
}

// AddsUp returns an error for each total of a result that is not the sum of its parts.
func AddsUp(r *results.Document) error {
	var problems []error
	equal := func(total string, is uint64, parts string, sum uint64) {
		if is != sum {
			problems = append(problems, fmt.Errorf("%s are %d, and %s %d", total, is, parts, sum))
		}
	}
	sum := Sum(r)
	equal("the requests", r.Requests, "those of the reconciliation", sum.Sent)
	equal("the requests", r.Requests, "their outcomes", r.OK+r.Failed+r.Unknown+r.Interrupted)
	equal("the response times", r.Latency.Count, "the requests that have one", r.OK+r.Failed+r.Unknown)
	// RefusedSent counts requests that were sent but reported too late to be in the totals. UnknownAtMost bounds the
	// requests that a lost worker may have sent.
	planned, workflows := r.Requests+sum.RefusedSent+sum.UnknownAtMost+sum.Missing, uint64(0)
	for _, n := range r.NotSent {
		planned += n
	}
	if r.Complete {
		equal("the planned requests", r.Planned, "those that are accounted for", planned)
	}
	for i := range r.Workflows {
		workflows += r.Workflows[i].Requests
	}
	equal("the requests", r.Requests, "those of the workflows", workflows)
	if r.Series != nil {
		ended := r.Unwindowed
		for i := range r.Series.Points {
			ended += r.Series.Points[i].Ended()
		}
		equal("the requests", r.Requests, "those of the series with the unwindowed ones", ended)
	}
	return errors.Join(problems...)
}

// CheckReceived returns an error if received, the number of requests that the target has counted, lies outside the
// bounds that a result states. It assumes that all failed requests have reached the target.
func CheckReceived(r *results.Document, received uint64) error {
	return explains(r, received, r.Requests+Sum(r).RefusedSent-r.Unknown-r.Interrupted)
}

// CheckReceivedUnderFaults is CheckReceived for a network in which a request may fail before it reaches the target.
func CheckReceivedUnderFaults(r *results.Document, received uint64) error {
	return explains(r, received, r.OK)
}

func explains(r *results.Document, received, least uint64) error {
	sum := Sum(r)
	most := r.Requests + sum.RefusedSent + sum.UnknownAtMost + sum.Missing
	if received < least || received > most {
		return fmt.Errorf("the target has counted %d requests, and the result says %d to %d: %+v",
			received, least, most, sum)
	}
	return nil
}
