package searchcmd

import (
	"errors"
	"maps"
	"slices"

	"github.com/windtunnel/windtunnel/internal/incidents"
	"github.com/windtunnel/windtunnel/scenarios"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// incidentSetting is where a failure file has its incident, so that it replays without the result.
const incidentSetting = "incident"

// incidentSearch is the search around an incident. It is nil in a search of the catalog.
type incidentSearch struct {
	*incidents.Incident
	runs    int
	reached map[string]int // runs, by coverage state
}

// chosen returns the scenarios that the arguments name, or that of --incident.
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
	s.around, s.Scenarios = &incidentSearch{Incident: in, reached: map[string]int{}}, []string{in.ID()}
	scenario, err := scenarios.FromIncident(s.Incident, in.Encode())
	return []*scenarios.Scenario{scenario}, err
}

// rareBranches returns those that the search can take. An incident keeps its settings.
func (s *SimCommand) rareBranches() []string {
	if s.around != nil {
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

// addTo returns a failure file with the incident.
func (s *incidentSearch) addTo(file explore.File) explore.File {
	if s != nil {
		config := map[string]string{incidentSetting: string(s.Encode())}
		maps.Copy(config, file.Config)
		file.Config = config
	}
	return file
}

// scenarioOf returns the scenario of a failure file, or nil if that is of a test.
func scenarioOf(path string, file explore.File) (*scenarios.Scenario, error) {
	if text := file.Config[incidentSetting]; text != "" && incidents.IsID(file.Scenario) {
		return scenarios.FromIncident("the incident in "+path, []byte(text))
	}
	all := scenarios.All()
	if i := slices.IndexFunc(all, func(s *scenarios.Scenario) bool { return s.ID == file.Scenario }); i >= 0 {
		return all[i], nil
	}
	return nil, nil
}
