package outcome

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// LocalDatacenter is the datacenter of a local job that names no datacenter. Tables leave it out.
const LocalDatacenter = "local"

// State returns a job's state in one line, with its place in the queue.
func State(s protocol.JobStatus) string {
	place := ""
	if s.Place > 0 {
		place = fmt.Sprintf(", place %d in the queue", s.Place)
	}
	return fmt.Sprintf("job %s %s%s%s", s.Job, s.State, place, stateBecause(s.State, s.Message))
}

// Workflow returns a workflow's state in one line.
func Workflow(w protocol.WorkflowStatus) string {
	return fmt.Sprintf("workflow %s %s%s", results.OneLine(w.Name), w.State, stateBecause(w.State, w.Message))
}

// stateBecause returns the reason for a state, without the state itself if the message begins with it.
func stateBecause(state fmt.Stringer, message string) string {
	return because(strings.TrimPrefix(message, strings.ToLower(state.String())+": "))
}

// Status returns the state of a job as a few lines of text.
func Status(s protocol.JobStatus) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n", State(s))
	if s.Waited >= time.Second && s.MaxWait > 0 {
		fmt.Fprintf(&b, "  waited %.1fs in the queue, at most %v\n", s.Waited.Seconds(), s.MaxWait)
	}
	fmt.Fprintf(&b, "  %.1fs of at most %v, %s requests sent: %s\n", (s.Elapsed - s.Waited).Seconds(), s.Deadline,
		Sent(s), Problems(s))
	for _, w := range s.Workflows {
		fmt.Fprintf(&b, "  %s\n", Workflow(w))
	}
	for _, text := range append(ChangeLines(s.Changes), s.Degraded...) {
		fmt.Fprintf(&b, "  %s\n", results.OneLine(text))
	}
	return b.String()
}

// Sent returns how many requests of a job were sent so far: "20 of 100".
func Sent(s protocol.JobStatus) string {
	counts, _, planned := s.InRequests()
	text := fmt.Sprint(max(counts.Started, counts.Sent())) // the ledgers of early releases lack Started
	switch {
	case planned == 0: // as in a closed model
		return text
	case s.Requests != nil: // A failing step ends its iteration, so planned is only an upper bound.
		return fmt.Sprintf("%s of up to %d", text, planned)
	}
	return fmt.Sprintf("%s of %d", text, planned)
}

// Problems returns how many requests of a job have not succeeded so far, and why.
func Problems(s protocol.JobStatus) string {
	counts, causes, _ := s.InRequests()
	text := fmt.Sprintf("%d failed", counts.Failed)
	if counts.Unknown > 0 {
		text += fmt.Sprintf(", %d without a response", counts.Unknown)
	}
	if n := counts.NotSentTotal(); n > 0 {
		text += fmt.Sprintf(", %d not sent", n)
	}
	if causes := causesText(causes, counts); causes != "" {
		text += ": " + causes
	}
	return text
}

// StatusJSON returns the state of a job as JSON.
func StatusJSON(s protocol.JobStatus) ([]byte, error) {
	counts, causes, planned := s.InRequests()
	d := statusDocument{
		Job: s.Job, State: s.State.String(), Message: s.Message, Place: s.Place, Planned: planned,
		Requests: counts.Sent(), OK: counts.OK, Failed: counts.Failed, Unknown: counts.Unknown,
		Interrupted: counts.Interrupted, NotSent: reasons(counts.NotSentByReason()), Causes: causesOf(causes, counts),
		ElapsedMS: ms(s.Elapsed), DeadlineMS: ms(s.Deadline), WaitedMS: ms(s.Waited), MaxWaitMS: ms(s.MaxWait),
		Level: s.Level.String(), Workflows: statesOf(s), Lost: append([]string{}, s.Degraded...),
		Changes: changesOf(s.Changes),
	}
	text, err := json.MarshalIndent(d, "", "  ")
	return append(text, '\n'), err
}

type statusDocument struct {
	Job         string            `json:"job"`
	State       string            `json:"state"`
	Message     string            `json:"message,omitempty"`
	Place       uint32            `json:"place"` // in the queue, 1 is next; 0 if it does not wait
	Planned     uint64            `json:"planned"`
	Requests    uint64            `json:"requests"`
	OK          uint64            `json:"ok"`
	Failed      uint64            `json:"failed"`
	Unknown     uint64            `json:"unknown"`
	Interrupted uint64            `json:"interrupted,omitempty"`
	NotSent     map[string]uint64 `json:"not_sent"`
	Causes      []results.Cause   `json:"causes"`
	ElapsedMS   float64           `json:"elapsed_ms"`
	DeadlineMS  float64           `json:"deadline_ms"` // how long the load may run
	WaitedMS    float64           `json:"waited_ms"`   // in the queue: a part of elapsed_ms
	MaxWaitMS   float64           `json:"max_wait_ms"`
	Level       string            `json:"level"`
	Workflows   []workflowState   `json:"workflows"`
	Lost        []string          `json:"lost"` // descriptions
	Changes     []results.Change  `json:"changes,omitempty"`
}

// workflowState is the state of a workflow, and its reason.
type workflowState struct {
	Name    string `json:"name"`
	State   string `json:"state"`
	Message string `json:"message,omitempty"`
}

func statesOf(s protocol.JobStatus) []workflowState {
	all := []workflowState{}
	for _, w := range s.Workflows {
		all = append(all, workflowState{w.Name, w.State.String(), w.Message})
	}
	return all
}

// ends returns the ends of all workflows: from the status or, for those that it lacks, from the result.
func (e *Ending) ends() []workflowState {
	out := statesOf(e.Status)
	for _, w := range workflowsOf(e.Result, "") {
		if !slices.ContainsFunc(out, func(end workflowState) bool { return end.Name == w.Workflow }) {
			out = append(out, workflowState{w.Workflow, w.State.String(), ""})
		}
	}
	return out
}
