// Command driver is the test binary of `windtunnel races`, which builds and runs it. Its test is a group of a
// journey.Spec, which is known only at run time, so it is a program and not a package with tests.
//
// A group starts the databases and the service, sends the steps that lead to its state, and hands its requests to
// package servicecheck. Its verdict becomes a pass, a broken invariant, or a skip if nothing could be checked. Without
// a group, it has a test for each journey, which sends it once for the planner.
//
//simvet:outside it runs programs
package main

import (
	"cmp"
	"encoding/json"
	"log"
	"os"
	"regexp"
	"testing"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
)

func main() {
	if _, isNode := control.AssignedFunction(); isNode { // respondOK is the only function that runs as a node.
		respondOK()
	}
	var spec journey.Spec
	var groups []journey.Group
	text, err := os.ReadFile(os.Getenv(journey.SpecVariable))
	if err == nil {
		err = cmp.Or(json.Unmarshal(text, &spec),
			json.Unmarshal([]byte(cmp.Or(os.Getenv(journey.GroupVariable), "null")), &groups),
			os.Unsetenv(journey.SpecVariable), os.Unsetenv(journey.GroupVariable)) // The service inherits the rest.
	}
	if err != nil {
		log.Fatalf("this program is run by windtunnel races: %v", err)
	}
	testing.Main(regexp.MatchString, testsOf(spec, groups), nil, nil)
}

func testsOf(spec journey.Spec, groups []journey.Group) (tests []testing.InternalTest) {
	add := func(name string, run func(*testing.T)) {
		tests = append(tests, testing.InternalTest{Name: name, F: func(t *testing.T) {
			records.Exempt(true) // Only the service is delayed.
			run(t)
		}})
	}
	if groups != nil {
		add(groups[0].Name(), func(t *testing.T) { check(t, spec, groups) })
		return tests
	}
	for _, j := range spec.Journeys {
		add(j.Steps[0].ID, func(t *testing.T) { observe(t, spec, j) })
	}
	return tests
}
