package loadcmd

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
	"github.com/windtunnel/windtunnel/internal/loadtest/web"
)

// SetCommand changes the load of a job that runs.
type SetCommand struct {
	Rate     string `env:"-" placeholder:"200/s" help:"The rate for the rest of the time, instead of all stages."`
	Pause    bool   `env:"-" help:"Send nothing for now. The time of the job continues."`
	Resume   bool   `env:"-" help:"End the pause."`
	Workflow string `env:"-" placeholder:"NAME" help:"Only this workflow, and those that share its rate."`
	jobFlags
}

// Help returns what --help prints besides the flags.
func (SetCommand) Help() string {
	return "The change takes effect after a second, and is recorded in the result. A job of `windtunnel run` on this " +
		"machine needs no --gate.\n\n" +
		"Exit codes: 0 changed, 1 the job cannot be changed so now, 2 the gate has no such job, 3 not permitted " +
		"or not confirmed. A change that is not confirmed may still take effect, for example when the gate can write " +
		"its ledger again. `windtunnel status JOB` then lists it."
}

// change returns the request for the gate.
func (s *SetCommand) change() (change protocol.Change, err error) {
	change = protocol.Change{Job: s.Job, Workflow: s.Workflow}
	switch hasRate := s.Rate != ""; {
	case hasRate && !s.Pause && !s.Resume:
		change.Rate, err = newRate(s.Rate)
		if err != nil {
			err = fmt.Errorf("--rate: %w", err)
		}
	case s.Pause && !hasRate && !s.Resume:
		change.Action = load.Pause
	case s.Resume && !hasRate && !s.Pause:
		change.Action = load.Resume
	default:
		err = errors.New("what to change? Give one of --rate 200/s, --pause and --resume")
	}
	return change, err
}

// newRate parses the rate of a change.
func newRate(text string) (load.Rate, error) {
	rate, err := jobfile.ParseRate(text)
	switch {
	case err != nil:
	case rate.Count == 0:
		err = errors.New("must be over 0: to send nothing, pause the job")
	case load.Plan{Rate: rate, Duration: load.MaxDuration}.Validate() != nil:
		err = fmt.Errorf("must be at most %d/s, in a time of 1ms to 24h", load.MaxRate)
	}
	if err != nil {
		return rate, fmt.Errorf("%q: %w", text, err)
	}
	return rate, nil
}

// Run executes the command.
func (s *SetCommand) Run(c *commandIO) error {
	change, err := s.change()
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	change.Key = rand.Uint64() | 1 // an idempotency key, reused if the request is repeated for another gate
	s.useLocalGateIfAny()
	var unknown possibleEffect // remembers whether a failed try may still have taken effect
	err = s.withClient(c, func(ctx context.Context, gateClient *client.Client) error {
		lines, err := changeJob(ctx, core.Address(s.Gate), gateClient, change)
		// The rate was validated above, so the gate refuses it only because the job has several workflows.
		if errors.Is(err, rpc.Invalid) && s.Workflow == "" {
			return remote.WithMessage(err.Error()+" with --workflow", err)
		}
		for _, line := range lines {
			c.sayf("%s\n", line)
		}
		return unknown.note(err)
	})
	if errors.Is(err, rpc.Conflict) {
		return exitcode.With(exitcode.Failed, err)
	}
	return unknown.withAdvice(err, adviceForUnknownChange(s.Job))
}

// adviceForUnknownChange says what to do about a change that is neither confirmed nor refused.
func adviceForUnknownChange(job string) string {
	return fmt.Sprintf("The change may still take effect: once the gate works again, `windtunnel status %s` lists it "+
		"if it has", job)
}

// changeJob changes a job, and returns what has changed, in lines.
func changeJob(
	ctx context.Context, gate core.Address, gateClient *client.Client, change protocol.Change,
) ([]string, error) {
	answer, err := gateClient.Change(ctx, change)
	var refused *rpc.RemoteError
	switch {
	case err == nil && len(answer.Workflows) == 0:
		return []string{"the workflows that have not started are " + change.Action.String() + "d"}, nil
	case errors.As(err, &refused) && (refused.Code == rpc.Conflict || refused.Code == rpc.Invalid):
		err = remote.WithMessage(refused.Detail, err)
	case refused == nil && errors.Is(err, core.ErrIndefinite):
		err = remote.WithMessage(fmt.Sprintf("no response from the gate at %s", gate), err)
	}
	return outcome.ChangeLines(answer.Workflows), remote.GateFailure(gate, err)
}

// controlOf returns the handler for the buttons of a job's live web page, which pause, resume or change its load.
func controlOf(gate core.Address, gateClient *client.Client, job string) web.Control {
	return func(ctx context.Context, workflow, action, rate string) ([]string, error) {
		change, err := (&SetCommand{
			jobFlags: jobFlags{Job: job}, Workflow: workflow, Pause: action == "pause", Resume: action == "resume",
		}).change()
		if action == "rate" {
			change.Rate, err = newRate(rate)
		}
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(ctx, remote.ResponseTimeout(gate))
		defer cancel()
		var unknown possibleEffect
		lines, err := changeJob(ctx, gate, gateClient, change)
		return lines, unknown.withAdvice(unknown.note(err), adviceForUnknownChange(job))
	}
}
