package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/db/standin"
	"github.com/windtunnel/windtunnel/internal/races/journey"
	"github.com/windtunnel/windtunnel/sim/assert"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

var ordering = equivalence.Ordering(os.Getenv(journey.OrderingVariable))

// groupTest is the test of a group. It implements equivalence.Reporter.
type groupTest struct {
	*testing.T
	spec   journey.Spec
	group  journey.Group
	script journey.Script

	// The other fields belong to the latest start of the service.
	service  *service
	user     *user
	requests []load.Target
}

// check runs a group once.
func check(t *testing.T, spec journey.Spec, g journey.Group) {
	script, err := spec.Journeys.Script(g)
	if err != nil {
		t.Fatal(err)
	}
	test := &groupTest{T: t, spec: spec, group: g, script: script}
	var requests []cluster.Request
	for i, step := range script.Steps {
		requests = append(requests, cluster.Request{Name: step.String(), Send: func() (string, error) {
			return test.user.sendInGroup(test.requests[i], test.service.routes[i%len(test.service.routes)])
		}})
	}
	onPostgres := func(c *cluster.Cluster) *cluster.Postgres { return test.start(c).postgres }
	onMySQL := func(c *cluster.Cluster) *cluster.MySQL { return test.start(c).mysql }
	hasMySQL := slices.ContainsFunc(spec.Servers, func(s journey.Server) bool { return s.Kind == control.MySQL })
	switch {
	case hasMySQL && g.Retries():
		cluster.RetrySafetyMySQL(test, onMySQL, requests...)
	case hasMySQL:
		cluster.SerialEquivalenceMySQL(test, onMySQL, requests...)
	case g.Retries():
		cluster.RetrySafety(test, onPostgres, requests...)
	default:
		cluster.SerialEquivalence(test, onPostgres, requests...)
	}
}

// start starts the service, and sends the steps that lead to the state of the group.
func (t *groupTest) start(c *cluster.Cluster) *service {
	t.service = startService(t, c, t.spec)
	var err error
	if t.user, err = t.service.play(t.script.Journeys, func() {}, func(bool) {}); err == nil {
		t.requests, err = t.user.FillAll(t.script.Steps)
	}
	if err != nil {
		t.skip("before its requests, " + err.Error())
	}
	return t.service
}

// StandIns implements equivalence.Reporter. After a fault, a correct service may have to repeat a call.
func (t *groupTest) StandIns() (hosts, ignored []string) {
	settings := t.spec.Settings
	if !t.group.Retries() {
		hosts = settings.ComparedHosts()
	}
	return hosts, slices.DeleteFunc(slices.Clone(settings.Ignore), func(s string) bool {
		return !settings.NamesCalls(s)
	})
}

// Report implements equivalence.Reporter.
func (t *groupTest) Report(v equivalence.Verdict, description string) {
	rank, isFinding := rankOf(v)
	switch {
	case v.Throttled:
		count(t.group.ThrottledKey())
	case v.Finding == equivalence.Equivalent:
	case v.Finding == equivalence.NoEffect && t.mayCancelOut():
	case !isFinding:
		t.skip(t.whyUnchecked(v))
	case rank == journey.ResponsesDiffer && !t.spec.Settings.Responses:
		count(t.group.Key(rank))
	default:
		findingOf(rank, v).Send(t.group, strings.TrimSpace(description))
		t.FailNow()
	}
}

// Ordering implements equivalence.Reporter.
func (*groupTest) Ordering() equivalence.Ordering { return ordering }

// Judge implements equivalence.Reporter.
func (t *groupTest) Judge(v equivalence.Verdict) control.Judgement {
	rank, isFinding := rankOf(v)
	switch {
	case v.Finding == equivalence.Equivalent, v.Finding == equivalence.NoEffect && t.mayCancelOut():
		return control.Judgement{Equal: true, Unchecked: v.Throttled}
	case !isFinding:
		return control.Judgement{Unchecked: true}
	case rank == journey.ResponsesDiffer && !t.spec.Settings.Responses:
		count(t.group.Key(rank))
		return control.Judgement{}
	}
	return control.Judgement{Key: t.group.Key(rank, findingOf(rank, v).Places...)}
}

func findingOf(rank journey.Rank, v equivalence.Verdict) journey.Verdict {
	found := journey.Verdict{Rank: rank}
	if rank == journey.WrongData {
		found.Places, found.AllPlaces = dataPlaces(v.Mismatches[:1]), dataPlaces(v.Mismatches)
	}
	return found
}

// mayCancelOut reports whether the requests may undo each other, as two opposite transfers do. The plan has seen them
// write, and all data is compared, so a race between them would show.
func (t *groupTest) mayCancelOut() bool {
	return !t.group.Retries() && t.group.Steps[0] != t.group.Steps[1] && len(t.spec.Settings.Ignore) == 0
}

// skip ends a run that has checked nothing. If that is the run without delays, the group counts as not searched.
func (t *groupTest) skip(reason string) {
	count(t.group.UncheckedKey())
	records.Skipped.Send(t.Name(), reason)
	t.SkipNow()
}

// count lets the search count the runs that reach a state. A direct call would be listed as one that runs should reach.
var count = assert.Reachable

// rankOf returns the rank of a verdict that is a fault of the service.
func rankOf(v equivalence.Verdict) (_ journey.Rank, isFinding bool) {
	switch {
	case v.OnlyResponses():
		return journey.ResponsesDiffer, true
	case v.Finding == equivalence.NoOrder:
		return journey.WrongData, true
	case v.Finding == equivalence.ServerError:
		return journey.ServerError, true
	case v.Finding == equivalence.NoRecovery:
		return journey.NoRecovery, true
	}
	return journey.Unranked, false
}

// dataPlaces returns the tables and columns of some mismatches. A path in a document counts as its column,
// since it may have keys that differ from run to run. Calls count only if all else is right, so that the key of a
// stored finding does not depend on whether they are compared.
func dataPlaces(mismatches []equivalence.Mismatch) (places []string) {
	var calls []string
	for _, m := range mismatches {
		for _, d := range m.Differences {
			if column, _, _ := strings.Cut(d.Column, "."); strings.HasSuffix(d.Table, standin.TableSuffix) {
				calls = append(calls, d.Table)
			} else if d.Table != "" {
				places = append(places, strings.TrimSuffix(d.Table+"."+column, "."))
			}
		}
	}
	if places == nil {
		return calls
	}
	return places
}

// whyUnchecked says in one line why a verdict is neither a pass nor a finding, and what to do.
func (t *groupTest) whyUnchecked(v equivalence.Verdict) string {
	const ignore = "; leave that out with --ignore"
	switch v.Finding {
	case equivalence.NoEffect:
		return "its requests change no data"
	case equivalence.NeverWorks:
		return fmt.Sprintf("%q fails in every order: %s", t.script.Steps[v.Request].Name, v.Responses[v.Request].Text)
	case equivalence.UnequalStarts:
		return "two starts of the service differ: " + firstDifference(v) + ignore
	case equivalence.Unstable:
		return "two serial runs differ: " + firstDifference(v) + ignore
	case equivalence.Restless:
		return "the service keeps changing " + strings.Join(v.Tables, ", ") + ignore
	default:
		return "too many rows differ in nothing but new IDs and tokens"
	}
}

// firstDifference describes the first difference of a verdict. It has the row, since --ignore needs the key of Redis.
func firstDifference(v equivalence.Verdict) string {
	if len(v.Mismatches) == 0 || len(v.Mismatches[0].Differences) == 0 {
		return "a response"
	}
	return v.Mismatches[0].Differences[0].Describe("in one", "in the other")
}
