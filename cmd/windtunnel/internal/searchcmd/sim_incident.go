package searchcmd

import (
	"errors"

	"github.com/windtunnel/windtunnel/internal/loadtest/incidents"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/scenarios"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// incidentSearch is the state of a search with --incident, whose scenario comes from the record of a real load test. It
// is nil in a search of the built-in scenarios.
type incidentSearch struct {
	*incidents.Incident
	runs    int
	reached map[string]int // runs, by coverage state
}

// chosen returns the scenarios that the arguments name, or the scenario of --incident.
func (s *SimCommand) chosen() ([]*scenarios.Scenario, error) {
	if s.Incident == "" {
		return chosenScenarios(s.Scenarios)
	}
	if len(s.Scenarios) > 0 {
		return nil, errors.New("--incident makes its own scenario: name no others")
	}
	in, err := incidents.Read(s.Incident)
	if err != nil {
		return nil, err
	}
	s.incidentState, s.Scenarios = &incidentSearch{Incident: in, reached: map[string]int{}}, []string{in.ID()}
	scenario, err := scenarios.FromIncident(s.Incident, in.Encode())
	return []*scenarios.Scenario{scenario}, err
}

// rareBranches returns the rare branches that the search can take. There are none with --incident, because they would
// change the incident's recorded settings.
func (s *SimCommand) rareBranches() []string {
	if s.incidentState != nil {
		return nil
	}
	return scenarios.RareBranches()
}

func (s *incidentSearch) count(o explore.Outcome) {
	if s == nil {
		return
	}
	s.runs++
	for _, state := range o.Reached {
		s.reached[state.Name]++
	}
}

// document encodes the incident for a failure file, so that a replay does not need the load test's results.json.
func (s *incidentSearch) document() settings.Document {
	if s == nil {
		return ""
	}
	return settings.Document(s.Encode())
}
