// Command driver is the test binary of `windtunnel races`, which builds and runs it. Its test is a group of
// concurrent requests from a journey.Spec. The group is known only at run time, so this is a program and not a package
// with tests.
//
// The test of a group starts the databases and the service, sends the steps that must come before the group, and hands
// the group's requests to package servicecheck. The verdict becomes a pass, a broken invariant, or a skip if nothing
// could be checked. Without a group, the binary has a test for each journey, which sends that journey once so that
// `windtunnel races` can plan the groups.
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
	// The fake server respondOK is the only function that runs as a node.
	if _, isNode := control.AssignedFunction(); isNode {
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
