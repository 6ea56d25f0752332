// Command driver is the test binary of `windtunnel races`, which builds and runs it. Its tests are the groups of a
// journey.Spec. They are known only at run time, so it is a program and not a package with tests.
//
// A group starts the databases and the service, sends the steps that lead to its state, and hands its requests to
// package sim/cluster. Its verdict becomes a pass, a broken invariant, or a skip if nothing could be checked. A Spec
// without groups has a test for each journey, which sends it once for the planner.
//
//simvet:outside it runs programs
package main

import (
	"encoding/json"
	"log"
	"os"
	"regexp"
	"testing"

	"github.com/windtunnel/windtunnel/internal/journey"
	"github.com/windtunnel/windtunnel/internal/records"
)

func main() {
	var spec journey.Spec
	text, err := os.ReadFile(os.Getenv(journey.SpecVariable))
	if err == nil {
		err = json.Unmarshal(text, &spec)
	}
	if err == nil {
		err = os.Unsetenv(journey.SpecVariable) // The service inherits the environment.
	}
	if err != nil {
		log.Fatalf("this program is run by windtunnel races: %v", err)
	}
	testing.Main(regexp.MatchString, testsOf(spec), nil, nil)
}

func testsOf(spec journey.Spec) (tests []testing.InternalTest) {
	add := func(name string, run func(*testing.T)) {
		tests = append(tests, testing.InternalTest{Name: name, F: func(t *testing.T) {
			records.Exempt(true) // Only the service is delayed.
			run(t)
		}})
	}
	for _, g := range spec.Groups {
		add(g.Name(), func(t *testing.T) { check(t, spec, g) })
	}
	for _, j := range spec.Journeys {
		if len(spec.Groups) == 0 {
			add(j.Steps[0].ID, func(t *testing.T) { observe(t, spec, j) })
		}
	}
	return tests
}
