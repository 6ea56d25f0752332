package journey

import (
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

// Symptom is what a client sees in a run with a finding, but in no serial order. It is zero if only the data shows the
// finding. The shell script that reproduces a finding with curl sends the requests in rounds, and looks for the symptom
// in each round.
type Symptom struct {
	Statuses    []int // the statuses of the responses, sorted; 0 for a request without a response
	EqualBodies bool  // whether the first two responses must also be equal, as with one number for two invoices
}

// SymptomOf compares the responses of a run that has a finding with the responses of the serial orders.
func SymptomOf(responses []equivalence.Response, v equivalence.Verdict) Symptom {
	statusesOf := func(all []equivalence.Response) (statuses []int) {
		for _, r := range all {
			statuses = append(statuses, r.Status)
		}
		slices.Sort(statuses)
		return statuses
	}
	areEqual := func(all []equivalence.Response) bool { return len(all) > 1 && all[0].Text == all[1].Text }
	statuses := statusesOf(responses)
	// alike has the serial orders with the same statuses as this run.
	alike := slices.DeleteFunc(slices.Clone(v.SerialResponses), func(serial []equivalence.Response) bool {
		return !slices.Equal(statusesOf(serial), statuses)
	})
	switch {
	case v.Finding == equivalence.NoSerialOrder && slices.ContainsFunc(responses, isRefusal) && len(alike) == 0 &&
		!slices.ContainsFunc(v.SerialResponses, func(serial []equivalence.Response) bool {
			return countRefusals(serial) > countRefusals(responses)
		}): // This is no symptom: a corrected service may refuse one of two concurrent requests, too.
	case v.Finding == equivalence.ServerError, len(v.SerialResponses) > 0 && len(alike) == 0:
		return Symptom{Statuses: statuses}
	case len(alike) > 0 && areEqual(responses) && !slices.ContainsFunc(alike, areEqual):
		return Symptom{Statuses: statuses, EqualBodies: true}
	}
	return Symptom{}
}

func isRefusal(r equivalence.Response) bool { return r.Status/100 == 4 }

func countRefusals(all []equivalence.Response) int {
	return len(all) - len(slices.DeleteFunc(slices.Clone(all), isRefusal))
}

// isServerError reports whether the symptom has a request that fails.
func (s Symptom) isServerError() bool {
	return slices.ContainsFunc(s.Statuses, func(status int) bool { return status == 0 || status >= 500 })
}

// conclusion returns the shell commands that set the result after a round with the symptom. Only a server error is
// certainly a bug. Any other response may be right for the data that earlier rounds have left, and a correct service
// may read the same value for both requests.
func (s Symptom) conclusion() string {
	const (
		shown = `result="round $round has the responses of the failure"`
		inRow = `result="round $round has the statuses of the failure, but so have requests that are sent in a row"`
	)
	switch {
	case s.EqualBodies:
		return `result="round $round has two equal responses, as the failure has; only CHECK can prove the race"`
	case s.isServerError():
		return shown + `
  if (round=0; prepare; statuses=$(in_a_row | sort | xargs); has_symptom); then ` + inRow + `; fi`
	}
	return shown + `", which are wrong if the server had the data with which the search began"
  if [ $round != 1 ] && [ -z "$RESET" ]; then
    result="round $round has the statuses of the failure, but a later round proves nothing without RESET or CHECK"
  fi`
}

// condition returns a command of the shell that succeeds if a round of the script has had the symptom.
func (s Symptom) condition() string {
	if s.Statuses == nil {
		return "false"
	}
	command := fmt.Sprintf(`[ "$statuses" = '%s' ]`, strings.Trim(fmt.Sprintf("%03d", s.Statuses), "[]"))
	if s.EqualBodies {
		command += " && cmp -s response1 response2"
	}
	return command
}
