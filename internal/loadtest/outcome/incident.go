package outcome

import (
	"encoding/json"
	"errors"

	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// IncidentJSON returns the part of a results.json that `windtunnel sim --incident` needs, for a job in any state.
func IncidentJSON(s protocol.JobStatus) ([]byte, error) {
	if s.Incident == nil {
		return nil, errors.New("the gate has no incident record of this job; " +
			"pass the job's results.json to windtunnel sim --incident")
	}
	text, err := json.MarshalIndent(struct {
		Job       string           `json:"job"`
		State     string           `json:"state"`
		Complete  bool             `json:"complete,omitempty"`
		ElapsedMS float64          `json:"elapsed_ms"`
		Incident  *incident.Record `json:"incident"`
	}{s.Job, s.State.String(), s.Incident.Complete, ms(s.Elapsed), s.Incident}, "", "  ")
	return append(text, '\n'), err
}
