package model

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// checkMessage requires that the message of a job which was not stopped early names every datacenter that did not
// complete its load, with the datacenter's error.
func (j *job) checkMessage(r *protocol.JobResult) error {
	stopped := r.State == protocol.JobCancelled || j.spec.LostWorkers == protocol.LostFail && len(r.Lost) > 0
	if stopped || r.Revision > 1 {
		return nil
	}
	for i := range r.Workflows {
		w := &r.Workflows[i]
		var wanted []string
		for _, d := range w.Datacenters {
			if d.Whole && d.State != protocol.EndCompleted { // Whole: all its data has arrived
				wanted = append(wanted, d.Datacenter, d.Error)
			}
		}
		switch w.State {
		case protocol.EndSkipped:
			wanted = append(wanted, w.Workflow+" did not start")
		case protocol.EndStopped, protocol.EndLost:
			wanted = append(wanted, w.Missing...)
		}
		for _, text := range wanted {
			if !strings.Contains(r.Message, text) {
				return fmt.Errorf("its message %q lacks %q, of workflow %s", r.Message, text, w.Workflow)
			}
		}
	}
	return nil
}

// checkCause requires that the cause of a cancellation, which decides the exit code, belongs to the reason in the
// message of the result.
func (j *job) checkCause(r *protocol.JobResult) error {
	var want []protocol.CancelCause
	for _, c := range j.cancels {
		if strings.Contains(r.Message, "cancelled: "+cmp.Or(c.reason, "by its client")) {
			want = append(want, c.cause)
		}
	}
	switch {
	case r.State != protocol.JobCancelled:
		want = []protocol.CancelCause{protocol.CancelUnstated}
	case len(want) > 0:
	case strings.Contains(r.Message, "no client has followed"), strings.Contains(r.Message, "the gate was stopped"):
		want = []protocol.CancelCause{protocol.CancelByGate}
	default: // The cause is lost with the reason, or the script has cancelled the job without the model.
		want = []protocol.CancelCause{protocol.CancelByUser}
	}
	if !slices.Contains(want, r.Cancelled) {
		return fmt.Errorf("it is %v for the cause %d, must have one of %d: %q", r.State, r.Cancelled, want, r.Message)
	}
	return nil
}

// example is a failed request that a simulated load generator has reported with its response. A result may show it as
// an example of the failures.
type example struct {
	header      string // identifies the example. A result may show its URL as the job has written it.
	ended, took time.Duration
}

// maxExamples is how many failures of an attempt come with their responses.
const maxExamples = 2

// exampleRow is the row of the data file that each example has used.
const exampleRow = 7

// exampleValues is the load.ValueSource of an example.
type exampleValues struct{}

func (exampleValues) EachValue(func(load.Value)) {}
func (exampleValues) RowNumber() uint64          { return exampleRow }

// attachExample attaches a response to each of the first failed requests of an attempt.
func (a *attempt) attachExample(s *load.Sample) {
	if s.Outcome != stats.Failed || len(a.examples) == maxExamples {
		return
	}
	e := example{
		// The simulated responses also use a datacenter's name as a token. So that the header contains no token, it
		// has only a hash of the stream's name.
		header: fmt.Sprintf("Content-Location: /%x/%d", choice.HashString(0, a.Stream.String()), len(a.examples)),
		ended:  a.began + s.End.Sub(a.Start), took: s.End.Sub(s.Sent),
	}
	a.examples = append(a.examples, e)
	s.Exchange = &load.Exchange{Exchange: stats.Exchange{Method: "GET", URL: "/", Status: uint16(s.Status)}}
	s.Exchange.Answer = stats.Content{Headers: []string{e.header}, Body: secretsOf(&a.Target)}
	s.Exchange.Request = stats.Content{Body: "sent " + secretsOf(&a.Target), Cut: true}
	s.Values, s.Exchange.Checked = exampleValues{}, `"checked `+secretsOf(&a.Target)+`"`
}

// secretsOf returns the secrets of a target, as a response or an error might repeat them.
func secretsOf(t *load.Target) (text string) {
	for _, secret := range t.Secrets {
		text += secret.Value
	}
	return text
}

// checkSecrets requires that a result shows no secret of its job.
func (j *job) checkSecrets(r *protocol.JobResult) error {
	for i := range j.spec.Workflows {
		if secret := secretsOf(&j.spec.Workflows[i].Target); secret != "" &&
			bytes.Contains(wire.Marshal(r), []byte(secret)) {
			return fmt.Errorf("it shows the secret %q", secret)
		}
	}
	return nil
}

// checkExamples requires that each example failure in a result really happened. A result that counts all requests must
// have an example if a load generator has reported any.
func (j *job) checkExamples(r *protocol.WorkflowResult, countsAll bool) error {
	var all []example
	for _, a := range j.attemptsOf(r.Workflow, "") {
		all = append(all, a.examples...)
	}
	if countsAll && len(all) > 0 && len(r.Failures) == 0 {
		return fmt.Errorf("it has none of %d failures with their responses", len(all))
	}
	for i := range r.Failures {
		f := &r.Failures[i]
		at := slices.IndexFunc(all, func(e example) bool { return slices.Contains(f.Answer.Headers, e.header) })
		if at < 0 {
			return fmt.Errorf("it has a failure of %s, which did not happen", f.URL)
		}
		err := cmp.Or(equal("the duration", f.Took, all[at].took), equal("the row", f.Row, exampleRow),
			equal("whether it has its request", f.Request.Cut && strings.HasPrefix(f.Request.Body, "sent "), true),
			equal("whether it has what was checked", strings.HasPrefix(f.Checked, `"checked `), true))
		if j.faults.losesNothing() {
			err = cmp.Or(err, equal("the time", f.At.Sub(j.faults.epoch), all[at].ended))
		}
		if err != nil {
			return wrap("the failure of "+f.URL, err)
		}
	}
	return nil
}
