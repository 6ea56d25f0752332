package main

import (
	"fmt"
	"os"
	"slices"
	"strconv"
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

// groupTest is the test of a group, or of several in one cluster. It implements equivalence.Reporter.
type groupTest struct {
	*testing.T
	spec   journey.Spec
	groups []journey.Group
	group  journey.Group // the current one
	script journey.Script

	// The other fields belong to the latest start of the service.
	control  equivalence.Control
	only     int // the number of the only instance, from 1; 0 for all
	service  *service
	common   *user    // as it is after the steps that prepare all groups
	needs    []string // the steps that were sent since
	user     *user    // as it is after those
	requests []load.Target
}

// check runs groups once.
func check(t *testing.T, spec journey.Spec, groups []journey.Group) {
	test, g := &groupTest{T: t, spec: spec, groups: groups}, groups[0]
	test.group, test.script = g, test.scriptOf(g)
	requests := test.Requests()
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

func (t *groupTest) scriptOf(g journey.Group) journey.Script {
	script, err := t.spec.Journeys.Script(g)
	if err != nil {
		t.Fatal(err)
	}
	return script
}

// Requests returns the requests of the current group.
func (t *groupTest) Requests() (requests []cluster.Request) {
	for i, step := range t.script.Steps {
		requests = append(requests, cluster.Request{Name: step.String(), Send: func() (string, error) {
			if !t.group.Retries() && (ordering == equivalence.Unordered || ordering == equivalence.OneOrder) {
				records.Request.Send(strconv.Itoa(i+1), "") // Only these runs have reports.
			}
			return t.user.sendInGroup(t.requests[i], t.service.routes[i%len(t.service.routes)])
		}})
	}
	return requests
}

// start starts the service, and sends the steps that lead to the state of the group. If there are several groups, it
// leaves out their Needs.
func (t *groupTest) start(c *cluster.Cluster) *service {
	g := t.group
	if len(t.groups) > 1 {
		g.Needs = nil
	}
	t.service = startService(t, c, t.spec, t.only)
	u, err := t.service.play(t.scriptOf(g).Journeys, func() {}, func(bool) {})
	t.requirePrepared(err)
	t.common, t.user, t.needs = u, u, g.Needs
	if len(t.groups) == 1 {
		t.fillRequests()
	}
	return t.service
}

// SelectGroup makes a group the current one. prepare sends its Needs, and is nil if they have been sent.
func (t *groupTest) SelectGroup(number int) (prepare func()) {
	t.group, t.script = t.groups[number], t.scriptOf(t.groups[number])
	if slices.Equal(t.needs, t.group.Needs) {
		t.fillRequests()
		return nil
	}
	return func() {
		t.user, t.needs = t.common.clone(), t.group.Needs
		steps := t.script.Preparation()
		for _, step := range steps[len(steps)-len(t.needs):] {
			t.requirePrepared(t.service.take(t.user, step))
		}
		t.fillRequests()
	}
}

// fillRequests uses a copy of the user, so that generated values do not depend on the groups before this one.
func (t *groupTest) fillRequests() {
	requests, err := t.user.clone().FillAll(t.script.Steps)
	t.requirePrepared(err)
	t.requests = requests
}

func (t *groupTest) requirePrepared(err error) {
	if err != nil {
		t.skip("before its requests, " + err.Error())
	}
}

// AreCopies implements equivalence.Reporter.
func (t *groupTest) AreCopies() bool { return t.group.AreCopies() && t.spec.Settings.Instances == 1 }

// StandIns implements equivalence.Reporter. After a fault, a correct service may have to repeat a call.
func (t *groupTest) StandIns() (hosts, ignored []string) {
	settings := t.spec.Settings
	if !t.group.Retries() || t.control == equivalence.SentTwice {
		hosts = settings.ComparedHosts()
	}
	return hosts, slices.DeleteFunc(slices.Clone(settings.Ignore), func(s string) bool {
		return !settings.NamesCalls(s)
	})
}

// Control implements equivalence.Reporter.
func (t *groupTest) Control() equivalence.Control {
	switch settings := t.spec.Settings; {
	case t.group.Retries() && len(settings.ComparedHosts()) > 0:
		return equivalence.SentTwice
	case !t.group.Retries() && settings.Instances > 1:
		return equivalence.OneInstance
	}
	return equivalence.NoControl
}

// BeginSerial implements equivalence.Reporter. Repetitions have another instance, so that a stored name of the host
// counts as random.
func (t *groupTest) BeginSerial(c equivalence.Control, number int) {
	t.control, t.only = c, 0
	if c == equivalence.OneInstance {
		t.only = 1 + min(number, 1)
	}
}

// Report implements equivalence.Reporter.
func (t *groupTest) Report(v equivalence.Verdict, description string) {
	rank, isFinding := rankOf(v)
	if reason := whyUnjudged(v); reason != "" {
		records.Unjudged.Send(t.group.Name(), reason)
	}
	switch {
	case v.Throttled:
		count(t.group.ThrottledKey())
	case v.Finding == equivalence.Equivalent, v.Finding == equivalence.SkippedRows: // Other runs may find a race.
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
func (t *groupTest) Judge(v equivalence.Verdict, random []string) (j control.Judgement) {
	responses := t.spec.Settings.Responses
	j.Random = slices.DeleteFunc(random, func(s string) bool { return s == equivalence.ResponsePlace && !responses })
	j.Unjudged = whyUnjudged(v)
	switch rank, isFinding := rankOf(v); {
	case v.Finding == equivalence.Equivalent, v.Finding == equivalence.SkippedRows,
		v.Finding == equivalence.NoEffect && t.mayCancelOut():
		j.Equal, j.Unchecked = true, v.Throttled
	case !isFinding:
		j.Unchecked = true
	case rank != journey.ResponsesDiffer || responses:
		j.Key = t.group.Key(rank, findingOf(rank, v).Places...)
	}
	return j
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
	return !t.group.Retries() && !t.group.AreCopies() && len(t.spec.Settings.Ignore) == 0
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
	switch v.Finding {
	case equivalence.NoEffect:
		return "its requests change no data"
	case equivalence.NeverWorks:
		return fmt.Sprintf("%q fails in every order: %s", t.script.Steps[v.Request].Name, v.Responses[v.Request].Text)
	default:
		return whyUnjudged(v)
	}
}

// whyUnjudged says in one line why the comparison cannot tell whether the data is right. It is empty if it can.
func whyUnjudged(v equivalence.Verdict) string {
	const ignore = "; leave that out with --ignore"
	if len(v.Uncompared) > 0 {
		return "its requests change only " + strings.Join(v.Uncompared, ", ") + ", which serial runs do not agree on"
	}
	switch v.Finding {
	case equivalence.SkippedRows:
		return "a run differs from the serial orders in " + strings.Join(v.Tables, ", ") +
			", where SKIP LOCKED may have skipped a row"
	case equivalence.UnequalStarts:
		return "two starts of the service differ: " + firstDifference(v) + ignore
	case equivalence.Unstable:
		return "two serial runs differ: " + firstDifference(v) + ignore
	case equivalence.Restless:
		return "the service keeps changing " + strings.Join(v.Tables, ", ") + ignore
	case equivalence.Undecidable:
		return "too many rows differ in nothing but new IDs and tokens"
	default:
		return ""
	}
}

// firstDifference describes the first difference of a verdict. It has the row, since --ignore needs the key of Redis.
func firstDifference(v equivalence.Verdict) string {
	if len(v.Mismatches) == 0 || len(v.Mismatches[0].Differences) == 0 {
		return "a response"
	}
	return v.Mismatches[0].Differences[0].Describe("in one", "in the other")
}
