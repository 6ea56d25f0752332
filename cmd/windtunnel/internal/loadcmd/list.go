package loadcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/jobspec"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/observe"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// ListCommand lists the jobs of a gate.
type ListCommand struct {
	gateFlags
	Limit uint32 `help:"Number of jobs, 1 to 1000." default:"20"`
	JSON  bool   `help:"Print JSON, a line a job."`
}

// Help returns what --help prints besides the flags.
func (ListCommand) Help() string {
	return "With certificates, these are the jobs that you may see: yours, and others if the gate has --shared-jobs. " +
		"Exit codes: 0 listed, 3 no response."
}

// Run executes the command.
func (l *ListCommand) Run(c *commandIO) error {
	if l.Limit < 1 || l.Limit > protocol.MaxListed {
		return exitcode.With(exitcode.Usage, fmt.Errorf("--limit is %d, must be 1 to %d", l.Limit, protocol.MaxListed))
	}
	return l.withClient(c, func(ctx context.Context, gateClient *client.Client) error {
		list, err := gateClient.List(ctx, l.Limit)
		if err != nil {
			return err
		}
		now, ids := time.Now(), make([]string, len(list.Jobs))
		for i := range list.Jobs {
			ids[i] = list.Jobs[i].Job
		}
		headlines := observe.NewHeadlines(gateClient).Of(ctx, ids)
		if slices.Contains(headlines, nil) {
			c.Problem(errors.New("warning: the gate has not sent the figures of all jobs: see windtunnel status JOB"))
		}
		if l.JSON {
			return listJSON(c, list, headlines, now)
		}
		listText(c, list, headlines, now)
		return nil
	})
}

// listText prints jobs with their headlines, the main figures of their results. A headline is nil if it is not known.
func listText(c *commandIO, list protocol.JobList, headlines []*results.Headline, now time.Time) {
	if len(list.Jobs) == 0 {
		c.Printf("no jobs\n")
		return
	}
	table := tabwriter.NewWriter(c.Writer(), 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "job\tstate\tverdict\tsubmitted\tsent\tplanned\tfailed\towner\tname")
	for i := range list.Jobs {
		j := &list.Jobs[i]
		state, verdict, figures, name := j.State.String(), "?", "?\t?\t?", console.OneLine(j.Name)
		if h := headlines[i]; h != nil {
			planned := "-"
			if h.Planned > 0 {
				planned = fmt.Sprint(h.Planned)
			}
			state, verdict = h.State(state), cmp.Or(h.Verdict, "-")
			figures = fmt.Sprintf("%d\t%s\t%d", h.Requests, planned, h.Errors)
		}
		if j.Place > 0 { // its place in the queue
			state += fmt.Sprintf(", place %d", j.Place)
		}
		if j.StartsIn > 0 {
			state += ", starts in about " + about(j.StartsIn)
		}
		if j.Place > 0 && j.Message != "" {
			name += " (" + console.OneLine(j.Message) + ")"
		}
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", j.Job, state, verdict,
			now.Add(-j.Age).Format(time.DateTime), figures, cmp.Or(j.Owner, "-"), name)
	}
	_ = table.Flush()
	if list.Omitted > 0 {
		c.Printf("%d earlier jobs are not shown: see --limit\n", list.Omitted)
	}
}

// about formats an estimated duration. Above two minutes, it rounds to minutes.
func about(d time.Duration) string {
	if d > 2*time.Minute {
		return jobspec.FormatDuration(d.Round(time.Minute))
	}
	return jobspec.FormatDuration(d.Round(time.Second))
}

// listedJob is a job in the output of --json.
type listedJob struct {
	Job       string    `json:"job"`
	Name      string    `json:"name"`
	Owner     string    `json:"owner,omitempty"`
	State     string    `json:"state"`
	Place     uint32    `json:"place"` // in the queue, 1 is next; 0 if it does not wait
	Submitted time.Time `json:"submitted"`
	Planned   uint64    `json:"planned"` // 0 if it is not known
	Requests  uint64    `json:"requests"`
	Failed    uint64    `json:"failed"` // includes requests without a response
	Message   string    `json:"message,omitempty"`
	StartsIn  float64   `json:"starts_in_s,omitempty"` // an estimate; only for a queued job

	Paused   bool           `json:"paused,omitempty"`
	Verdict  string         `json:"verdict,omitempty"` // missing until the job has a result, like ExitCode
	ExitCode *int           `json:"exit_code,omitempty"`
	Measured *listedFigures `json:"measured,omitempty"` // without the warm-up, unlike the figures above
}

type listedFigures struct {
	Planned  uint64   `json:"planned"`
	Requests uint64   `json:"requests"`
	Errors   uint64   `json:"errors"`
	P50      *float64 `json:"p50_ms"`
	P99      *float64 `json:"p99_ms"`
}

func listJSON(c *commandIO, list protocol.JobList, headlines []*results.Headline, now time.Time) error {
	encoder := json.NewEncoder(c.Out)
	for i := range list.Jobs {
		j := &list.Jobs[i]
		row := listedJob{
			Job: j.Job, Name: j.Name, Owner: j.Owner, State: j.State.String(), Place: j.Place,
			Submitted: now.Add(-j.Age).UTC().Truncate(time.Millisecond), Planned: j.Planned, Requests: j.Sent,
			Failed: j.Failed, Message: j.Message, StartsIn: j.StartsIn.Round(time.Second).Seconds(),
		}
		if h := headlines[i]; h != nil {
			row.Paused, row.Verdict = h.Paused, h.Verdict
			row.Measured = &listedFigures{h.Planned, h.Requests, h.Errors, h.P50, h.P99}
			if h.Verdict != "" {
				row.ExitCode = &h.ExitCode
			}
		}
		if err := encoder.Encode(row); err != nil {
			return err
		}
	}
	return nil
}
