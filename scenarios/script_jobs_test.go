package scenarios

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// scriptJob is a job with the name that its script gave it.
type scriptJob struct {
	name, id string
	session  *client.Session
}

// withJobNames replaces the ids of jobs with their names.
func (s *script) withJobNames(text string) string {
	for _, j := range s.jobs {
		text = strings.ReplaceAll(text, j.id, j.name)
	}
	return text
}

func (s *script) job(d *datadriven.TestData) (scriptJob, error) {
	at := slices.IndexFunc(s.jobs, func(j scriptJob) bool { return j.name == argumentText(d) })
	if at < 0 {
		return scriptJob{}, fmt.Errorf("%q was not submitted", argumentText(d))
	}
	return s.jobs[at], nil
}

// submitNamed submits a job with one workflow, wf, or with those below the command, one a line:
//
//	submit NAME rate=20 for=2s [cores=N] [target=URL] [datacenters=(dc-a,dc-b)] [priority=N] [policy=P]
//	       [share] [deadline=D] [wait=D] [stuck=D] [extensions=N] [extension=D]
//	WORKFLOW [rate=N] [for=D] [cores=N] [target=URL] [after=(W,W)]
func (s *script) submitNamed(d *datadriven.TestData) (string, error) {
	if len(d.CmdArgs) == 0 {
		return "", fmt.Errorf("a job has a name")
	}
	name := d.CmdArgs[0].Key
	spec := s.stage.job(name, 20, time.Second)
	if err := options(d.CmdArgs[1:], &spec, &spec.Workflows[0]); err != nil {
		return "", err
	}
	if d.Input != "" {
		workflows, err := workflowLines(d.Input, spec)
		if err != nil {
			return "", err
		}
		spec.Workflows = workflows
	}
	session, err := s.stage.submit(s.env, s.client, spec)
	if err != nil {
		return "", err
	}
	s.jobs = append(s.jobs, scriptJob{name, session.Job(), session})
	return "", nil
}

func workflowLines(input string, spec protocol.JobSpec) (all []protocol.WorkflowSpec, err error) {
	for _, line := range strings.Split(input, "\n") {
		name, args, err := datadriven.ParseLine(line)
		if err != nil {
			return nil, err
		}
		workflow := spec.Workflows[0]
		workflow.Name = name
		if err := options(args, nil, &workflow); err != nil {
			return nil, err
		}
		all = append(all, workflow)
	}
	return all, nil
}

// options sets the options of a workflow and, unless spec is nil, of its job.
func options(args []datadriven.CmdArg, spec *protocol.JobSpec, w *protocol.WorkflowSpec) error {
	for _, arg := range args {
		value := strings.Join(arg.Vals, ",")
		known, err := workflowOption(w, arg.Key, value, arg.Vals)
		if !known && spec != nil {
			known, err = jobOption(spec, arg.Key, value, arg.Vals)
		}
		if !known {
			err = fmt.Errorf("there is no option of that name")
		}
		if err != nil {
			return fmt.Errorf("%s: %w", arg.String(), err)
		}
	}
	return nil
}

func workflowOption(w *protocol.WorkflowSpec, key, value string, values []string) (known bool, err error) {
	switch key {
	case "rate":
		rate, err := strconv.ParseUint(value, 10, 64)
		w.Plan.Rate = load.PerSecond(rate)
		return true, err
	case "for":
		w.Plan.Duration, err = time.ParseDuration(value)
	case "cores":
		w.Cores, err = number32(value)
	case "target":
		w.Target.URL = value
	case "after":
		w.After = values
	default:
		return false, nil
	}
	return true, err
}

func jobOption(spec *protocol.JobSpec, key, value string, values []string) (known bool, err error) {
	switch key {
	case "datacenters":
		spec.Datacenters = values
	case "priority":
		spec.Priority, err = number32(value)
	case "policy":
		return true, policyOption(spec, value)
	case "share":
		spec.ShareTarget = true
	case "extensions":
		spec.Extensions, err = number32(value)
	case "deadline":
		spec.Deadline, err = time.ParseDuration(value)
	case "wait":
		spec.ResultWait, err = time.ParseDuration(value)
	case "stuck":
		spec.Stuck, err = time.ParseDuration(value)
	case "extension":
		spec.Extension, err = time.ParseDuration(value)
	default:
		return false, nil
	}
	return true, err
}

func policyOption(spec *protocol.JobSpec, value string) error {
	for p := protocol.LostPolicy(0); p.Known(); p++ {
		if p.String() == value {
			spec.LostWorkers = p
			return nil
		}
	}
	return fmt.Errorf("there is no such policy")
}

func number32(text string) (uint32, error) {
	n, err := strconv.ParseUint(text, 10, 32)
	return uint32(n), err
}

// cancelJob cancels a job.
func (s *script) cancelJob(d *datadriven.TestData) (string, error) {
	j, err := s.job(d)
	if err != nil {
		return "", err
	}
	answer, err := s.stage.audit.Cancel(s.env, s.client, j.id, "the script says so")
	if err != nil {
		return "", err
	}
	if answer.Accepted {
		return fmt.Sprintf("accepted, it was %v", answer.State), nil
	}
	return fmt.Sprintf("too late, it was %v", answer.State), nil
}

// showStatus shows a job's status.
func (s *script) showStatus(d *datadriven.TestData) (string, error) {
	j, err := s.job(d)
	if err != nil {
		return "", err
	}
	status, err := s.stage.audit.Status(s.env, s.client, j.id)
	if err != nil {
		return "", err
	}
	text := fmt.Sprintf("%v, %d of %d arrivals", status.State, status.Totals.Planned(), status.Planned)
	if status.Place > 0 {
		text += fmt.Sprintf(", place %d", status.Place)
	}
	for _, said := range append(status.Degraded, status.Message) {
		if said != "" {
			text += "\n" + said
		}
	}
	for _, w := range status.Workflows {
		text += strings.TrimRight(fmt.Sprintf("\n%s %v %s", w.Name, w.State, w.Message), " ")
	}
	return text, nil
}

// resultCommand returns a script command that shows a part of a job's final result, as the job's client has received
// it.
func resultCommand(show func(*protocol.JobResult) string) func(*script, *datadriven.TestData) (string, error) {
	return func(s *script, d *datadriven.TestData) (string, error) {
		j, err := s.job(d)
		// The session's Books accumulate the pushes that the client has received.
		if err != nil || j.session.Books().Final == nil {
			return "no result yet", err
		}
		return show(j.session.Books().Final), nil
	}
}

// showAccounting shows which categories the planned arrivals of a job have ended in, without their numbers.
func showAccounting(final *protocol.JobResult) string {
	sum := final.Books.Sum
	var terms []string // The invariants check the numbers, which depend on when a heartbeat was due.
	for name, n := range map[string]uint64{
		"applied": sum.Applied.Planned(), "refused": sum.Refused.Planned(), "lost": sum.WorkerLost,
		"not run": sum.NotRun, "unknown": sum.Unknown, "missing": sum.Missing,
	} {
		if n > 0 {
			terms = append(terms, name)
		}
	}
	slices.Sort(terms)
	return fmt.Sprintf("revision %d %v\nplanned %d = %s", final.Revision, final.State, final.Planned,
		strings.Join(terms, " + "))
}

func showUnwindowed(final *protocol.JobResult) string {
	return fmt.Sprintf("%d of %d in no window", final.Unwindowed.Planned(), final.Planned)
}
