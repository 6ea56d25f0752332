package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
)

// jobFlags identify a job at a gate.
type jobFlags struct {
	Job string `arg:"" help:"The job's id: see windtunnel list."`
	gateFlags
}

// gateFlags say where the gate is, and who asks.
type gateFlags struct {
	Gate string `help:"The gate's address, or A,B of several." default:"127.0.0.1:7400" placeholder:"HOST:PORT"`
	joinFlag
	certificateFlags
}

// answerTimeout is the timeout for a gate's answer.
const answerTimeout = 10 * time.Second

// withClient starts a client for one request to the gate. A job that the gate does not know is a usage error.
func (f *gateFlags) withClient(c *console, request func(context.Context, *client.Client) error) error {
	gate := core.Address(f.Gate)
	if err := checkGates(f.Gate); err != nil {
		return &exit{exitcode.Usage, err}
	}
	if err := connectSecurely(c, f.Gate, f.joinFlag, f.certificateFlags); err != nil {
		return err
	}
	gateClient, stop, err := startClient(c, gate, logger(c, false), 0)
	if err != nil {
		return err
	}
	defer stop()
	ctx, cancel := context.WithTimeout(c.ctx, answerTimeout)
	defer cancel()
	err = request(ctx, gateClient)
	if several := strings.Contains(f.Gate, ","); several && errors.Is(err, rpc.StandBy) {
		err = f.awaitLeader(c, gateClient, request, err)
	}
	err = gateFailure(gate, err)
	switch {
	case errors.Is(err, rpc.NotFound), errors.Is(err, rpc.Invalid):
		return &exit{exitcode.Usage, err}
	case err != nil && c.ctx.Err() != nil:
		return &exit{exitcode.Cancelled, err}
	}
	return err
}

// leaderTimeout is how long a command waits until one of several gates leads. With the default lease, another one does
// 12 s after the loss of the leader.
const leaderTimeout = 20 * time.Second

// awaitLeader repeats a request until one of several gates leads. standsBy is the error if none does.
func (f *gateFlags) awaitLeader(
	c *console, gateClient *client.Client, request func(context.Context, *client.Client) error, standsBy error,
) error {
	fmt.Fprintf(c.err, "no gate of %s leads at the moment, trying for %v\n", f.Gate, leaderTimeout)
	ctx, cancel := context.WithTimeout(c.ctx, leaderTimeout)
	defer cancel()
	for {
		select {
		case <-ctx.Done():
			return standsBy
		case <-time.After(time.Second / 5):
		}
		if err := request(ctx, gateClient); !errors.Is(err, rpc.StandBy) {
			return err
		}
	}
}

// statusCommand shows the state of a job.
type statusCommand struct {
	jobFlags
	JSON bool `help:"Print JSON."`
}

// Help returns what --help prints besides the flags.
func (statusCommand) Help() string {
	return "Exit codes: 0 shown, 2 the gate has no such job, 3 no answer."
}

// Run executes the command.
func (s *statusCommand) Run(c *console) error {
	s.findGate()
	return s.withClient(c, func(ctx context.Context, gateClient *client.Client) error {
		status, err := gateClient.Status(ctx, s.Job)
		if err != nil {
			return err
		}
		if !s.JSON {
			c.printf("%s", outcome.Status(status))
			return nil
		}
		text, err := outcome.StatusJSON(status)
		_, _ = c.out.Write(text) // as it is: it is read by programs
		return err
	})
}

// maxReason is how many bytes of a reason a gate accepts.
const maxReason = 1024

// cancelCommand cancels a job.
type cancelCommand struct {
	jobFlags
	Reason string `help:"Why, for the result: at most 1,024 bytes." placeholder:"TEXT"`
}

// Help returns what --help prints besides the flags.
func (cancelCommand) Help() string {
	return "Exit codes: 0 the job ends CANCELLED, 1 it had ended before, 2 the gate has no such job, 3 no answer."
}

// Run executes the command.
func (k *cancelCommand) Run(c *console) error {
	if len(k.Reason) > maxReason {
		return &exit{exitcode.Usage,
			fmt.Errorf("--reason has %d bytes, must have at most %d", len(k.Reason), maxReason)}
	}
	k.findGate()
	return k.withClient(c, func(ctx context.Context, gateClient *client.Client) error {
		answer, err := gateClient.Cancel(ctx, k.Job, k.Reason)
		switch {
		case err != nil:
			return err
		case !answer.Accepted:
			return &exit{exitcode.Failed, fmt.Errorf("job %s had ended before: %s", k.Job, answer.State)}
		}
		c.printf("job %s is cancelled (it was %s)\n", k.Job, answer.State)
		return nil
	})
}

// followCommand shows a job that was submitted earlier.
type followCommand struct {
	jobFlags
	After uint64 `help:"Leave out the gate's first reports, up to this number."`
	thresholdFlags
	viewFlags
}

// Help returns what --help prints besides the flags.
func (followCommand) Help() string {
	return "Ctrl-C ends the view, not the job. The job is judged as by run, with the thresholds of its file and " +
		"those of --threshold. One with `or abort` cancels the job. Exit codes are those of run, and 2 if the gate " +
		"has no such job."
}

// Run executes the command.
func (f *followCommand) Run(c *console) error {
	c.folds = true
	f.findGate()
	err := f.check()
	if err == nil && f.WarmUp < 0 {
		err = fmt.Errorf("--warm-up is %v, must be 0s or longer", f.WarmUp)
	}
	if err == nil {
		err = errors.Join(checkGates(f.Gate), f.certificateFlags.check(f.joinFlag))
	}
	for _, text := range f.Threshold { // the names of workflows in them are checked when the gate has sent those
		if _, wrong := jobfile.ParseCondition(text); wrong != nil && err == nil {
			err = fmt.Errorf("--threshold: %q: %w", text, wrong)
		}
	}
	if err == nil {
		err = checkOutputs("", f.outputs()...)
	}
	if err != nil {
		return &exit{exitcode.Usage, err}
	}
	c.stopWithReader()
	c.reserveStandardOutput(f.outputs()...)
	defer f.openScreen(c, f.Job)()
	closeWeb, err := f.openWeb(c, f.Job)
	if err != nil {
		return err
	}
	defer closeWeb()
	// Reports a wrong gate or job at once, not only after the gate timeout.
	var judged criteria
	err = f.withClient(c, func(ctx context.Context, gateClient *client.Client) error {
		status, err := gateClient.Status(ctx, f.Job)
		if err == nil {
			judged, err = f.criteria(status)
		}
		return err
	})
	if err != nil {
		return err
	}
	end, err := f.follow(c, judged)
	if err != nil {
		return err
	}
	return f.finish(c, end)
}

// criteria returns those of the job and of the flags.
func (f *followCommand) criteria(job protocol.JobStatus) (judged criteria, err error) {
	if judged, err = followed(job, f.Threshold); err != nil {
		return judged, &exit{exitcode.Usage, err}
	}
	if f.WarmUp > 0 {
		judged.thresholds.WarmUp, judged.recording.WarmUp = f.WarmUp, f.WarmUp
	}
	return judged, nil
}

func (f *followCommand) follow(c *console, judged criteria) (end ending, err error) {
	gate := core.Address(f.Gate)
	gateClient, stop, err := startClient(c, gate, logger(c, f.Logs), 0)
	if err != nil {
		return end, err
	}
	defer stop()
	end, err = f.watch(c, gate, watchConfig{
		follow: func(begin func(*client.Session)) *client.Session {
			return gateClient.AttachWith(f.Job, f.After, begin)
		},
		criteria: judged, control: controlOf(gate, gateClient, f.Job),
		cancelled: func(session *client.Session, why string) (protocol.JobResult, error) {
			if why != "" {
				return cancelled(c, gate, gateClient, session, why)
			}
			return protocol.JobResult{}, fmt.Errorf("interrupted: job %s continues", f.Job)
		},
	})
	if err == nil && end.Result.Name == "" {
		end.Result.Name = f.Job
	}
	return end, err
}
