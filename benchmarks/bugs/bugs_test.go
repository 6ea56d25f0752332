package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

// A subject is a store or a server that the benchmark searches. It needs a test with and a test without its safest
// setting, and a version in go.mod.
func TestEachSubjectHasItsTestsAndIsPinned(t *testing.T) {
	t.Chdir(filepath.Join("..", clusters))
	pinned, err := os.ReadFile("go.mod")
	require.NoError(t, err)
	for pkg, subjects := range map[string][]subject{"stores": stores, "servers": servers} {
		files, err := filepath.Glob(pkg + "/*_test.go")
		require.NoError(t, err)
		var source string
		for _, file := range files {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			source += string(text)
		}
		require.Equal(t, 2*len(subjects), strings.Count(source, "\nfunc Test"), pkg)
		for _, s := range subjects {
			require.Contains(t, source, "func "+s.with.test+"(")
			require.Contains(t, source, "func "+s.without.test+"(")
			require.Contains(t, string(pinned), "\t"+s.module+" v")
		}
	}
}

func TestFlagOnlyIsAnErrorIfItSelectsNothing(t *testing.T) {
	chosen, err := choose(stores, "bolt,sql")
	require.NoError(t, err)
	require.Len(t, chosen, 2)
	_, err = choose(servers, "bolt")
	require.EqualError(t, err, "-only bolt selects none of [etcd nats nsqd serf]")
}

func TestFailuresAreCountedByKindFromJSONLines(t *testing.T) {
	o, err := parseOutcome([]byte(`{"type":"test","runs":50}
{"type":"failure","times":2,"runs":50,"store":{"verdict":"is broken","empty":true}}
{"type":"failure","times":3,"runs":50,"ended_node":"a"}
{"type":"failure","times":4,"runs":50,"ended_node":"c"}
{"type":"failure","times":1,"runs":50,"kind":"broken invariant","key":"lose writes"}
{"type":"end","runs":50}
`))
	require.NoError(t, err)
	require.Equal(t, 50, o.runs)
	require.Equal(t, "empty is broken: 2, lose writes: 1, node ended: 7", o.String())
	_, err = parseOutcome([]byte(`{"type":"test","reason":"two runs with one seed were different"}`))
	require.ErrorContains(t, err, "two runs")
}

func TestResultWithoutTotalsIsAnError(t *testing.T) {
	_, err := parseOutcome([]byte(`{"type":"test","runs":50}`))
	require.ErrorContains(t, err, "no totals")
}

// A search has found a known bug only if a failure's message has the bug's symptom. Under hardPlan, the plan for bugs
// that are hard to find, finding nothing is no error.
func TestABugIsKnownByItsSymptom(t *testing.T) {
	b := bug{symptom: "is missing"}
	require.NoError(t, b.judge(outcome{failures: []failure{{Message: "message 3 is missing"}}}, libraryPlan))
	require.ErrorContains(t, b.judge(outcome{failures: []failure{{Message: "EOF"}}}, libraryPlan), "another failure")
	require.ErrorContains(t, b.judge(outcome{}, libraryPlan), "does not find it")
	require.NoError(t, b.judge(outcome{}, hardPlan))
}

func TestResultsThatPointToADefectInWindtunnelAreErrors(t *testing.T) {
	// found has a confirmed failure, but only without the safest setting.
	found := [2]outcome{1: {failures: []failure{{confirmed: true}}}}
	require.NoError(t, judge([]row{{outcomes: found}, {outcomes: found, same: 5, runs: 5}}))
	require.ErrorContains(t, judge([]row{{}}), "nothing was found")
	require.ErrorContains(t, judge([]row{{outcomes: [2]outcome{1: {failures: []failure{{}}}}}}), "0 of 1 failures")
	require.ErrorContains(t, judge([]row{{outcomes: found, same: 4, runs: 5}}), "4 of 5 runs")
}

// check confirms a failure of a store with a build that has no simulator. It must judge as cluster.Store does.
func TestAnOrdinaryBuildIsCheckedAsInTheSearch(t *testing.T) {
	// store returns a fake program that starts with record 0. If keeps is set, each write stores one more record. fails
	// names the operation that fails, if any: "read" or "write".
	store := func(keeps bool, fails string) func(...string) (string, bool) {
		has := "has 0\n"
		return func(args ...string) (string, bool) {
			if args[0] == "read" {
				return has, fails != "read"
			}
			if keeps {
				has += fmt.Sprintln("has", args[1])
			}
			return fmt.Sprintln("stored", args[1]), fails != "write"
		}
	}
	lost := func(afterPowerCut bool, records ...int) control.StoreFailure {
		return control.StoreFailure{AfterPowerCut: afterPowerCut, Lost: records}
	}
	require.EqualValues(t, "works", check(lost(true, 0), store(true, "")))
	require.Equal(t, control.StoreLosesData, check(lost(true, 1, 2, 3), store(true, "")))
	require.EqualValues(t, "works", check(lost(false, 1), store(true, "")))
	require.Equal(t, control.StoreLosesData, check(lost(false, 1), store(false, "")))
	require.Equal(t, control.StoreIsBroken, check(lost(false), store(true, "read")))
	require.Equal(t, control.StoreIsBroken, check(lost(false), store(true, "write")))
}

// Wrong fixes, such as a sleep or a retry, only hide a bug. Each must be inserted at the right line, and parse.
func TestWrongFixesAreGeneratedAtTheirLines(t *testing.T) {
	s, err := parseSource("package a\nfunc f() {\nc := make(chan int, 1)\nif late() {\nfail()\n}\n}\nfunc g() {}\n")
	require.NoError(t, err)
	texts := map[string]string{}
	for _, f := range slices.Concat(s.atCheck(5), s.atRace(3), s.largerBuffers("f"), []fix{s.corrected("f", "g")}) {
		_, err := parseSource(f.text)
		require.NoError(t, err, f.name)
		texts[f.name] = f.text
	}
	for name, want := range map[string]string{
		"retry": "for range 3 { if late() ", "sleep at the check": "fixSleep()\nif late", "larger buffer": "10*1",
		"yield at the race": "fixYield()\nc :=", "lock at one site": "1)\nfixLock.Unlock()", rightFix: "func f() {}",
	} {
		require.Contains(t, texts[name], want)
	}
}
