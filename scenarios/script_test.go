package scenarios

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// TestScripts runs the scripts in testdata/scripts, each in a World of its own without delays or faults other
// than those in the script, and with every invariant on. -rewrite replaces the expected output. A script's first
// command is cluster; the commands are methods in script_*_test.go. Unless cluster has the argument harsh, each job
// must have the result that it would have without faults.
func TestScripts(t *testing.T) {
	t.Parallel()
	datadriven.Walk(t, "../testdata/scripts", func(t *testing.T, path string) {
		p := &play{verbs: verbs}
		defer func() {
			if f := p.end(); f != nil {
				t.Errorf("%s: %s (step %d, +%v)", f.Key, f.Message, f.Step, f.At)
			}
		}()
		datadriven.RunTest(t, path, p.do)
	})
}

// A script fails if it breaks an invariant, even if its output is as expected.
func TestScriptIsCheckedByTheInvariants(t *testing.T) {
	// With twice, the script records the same change of a workflow's state twice, which breaks an invariant.
	for name, twice := range map[string]bool{"honest": false, "lies": true} {
		t.Run(name, func(t *testing.T) {
			move := fact.WorkflowMoved{
				Job: "j", From: protocol.WorkflowPending, To: protocol.WorkflowCancelled,
			}
			moves := func(s *script, _ *datadriven.TestData) (string, error) {
				s.env.Note(move)
				if twice {
					s.env.Note(move)
				}
				return "", nil
			}
			p := &play{verbs: map[string]verb{"move": moves}}
			require.Equal(t, "ok\n", p.do(t, &datadriven.TestData{Cmd: "cluster"}))
			p.do(t, &datadriven.TestData{Cmd: "move"})
			if f := p.end(); twice {
				require.Equal(t, invariant.DependenciesFirst, f.Key)
			} else {
				require.Nil(t, f)
			}
		})
	}
}

// script is a running script. Its commands run in a task of the client's node c1, one after another; between two
// commands the World stands still.
type script struct {
	stage       *Stage
	env         core.Env
	client      *client.Client
	jobs        []scriptJob
	fills       map[string]float64 // by manager: its Config.ExtraFill, 0 to 1, which the command pressure sets
	facts       facts              // the events that the nodes have recorded
	partitioned bool               // some nodes cannot reach others
	mild        bool               // the jobs must have the same results as without the script's faults
}

// verb is a command. It returns its output; empty output is shown as ok.
type verb func(*script, *datadriven.TestData) (string, error)

// verbs are the commands, by name.
var verbs = map[string]verb{
	"submit": (*script).submitNamed, "cancel": (*script).cancelJob, "status": (*script).showStatus,
	"accounting": resultCommand(showAccounting), "windows": resultCommand(showUnwindowed),
	"run-for": (*script).runFor, "run-until": (*script).runUntil,
	"events": (*script).events, "time": (*script).showTime,
	"partition": (*script).partition, "heal": (*script).heal, "pressure": (*script).setPressure,
	"crash": (*script).crash, "restart": (*script).restart, "stop": (*script).stop,
	"duplicate": (*script).duplicate,
	"pause":     (*script).pause, "resume": (*script).resume,
}

// play connects the two sides of a script: the test that reads it, and the World in which it runs.
type play struct {
	verbs    map[string]verb
	commands chan *datadriven.TestData
	answers  chan string
	over     chan struct{} // closed once outcome is set
	outcome  explore.Outcome
}

// do runs a command in the World and returns its output.
func (p *play) do(t *testing.T, d *datadriven.TestData) string {
	if d.Cmd == "cluster" {
		return p.cluster(t, d)
	}
	if p.commands == nil {
		d.Fatalf(t, "the first command must be cluster")
	}
	select {
	case p.commands <- d:
	case <-p.over:
	}
	return p.answer()
}

// answer waits for the output of a command.
func (p *play) answer() string {
	select {
	case answer := <-p.answers:
		return answer
	case <-p.over:
		return "the run is over\n"
	}
}

// end ends the run and returns its failure, if any.
func (p *play) end() *explore.Failure {
	if p.commands == nil {
		return nil // it never began
	}
	close(p.commands)
	<-p.over
	return p.outcome.Failure
}

// cluster starts the World.
func (p *play) cluster(t *testing.T, d *datadriven.TestData) string {
	if p.commands != nil {
		d.Fatalf(t, "a script has one cluster")
	}
	gates, cores, disks := 1, 2, 0
	s := &script{fills: map[string]float64{}}
	shape := Shape{Datacenters: 1, Workers: 1, Clients: 1}
	s.mild = !d.HasArg("harsh")
	for _, arg := range d.CmdArgs {
		if arg.Key == "harsh" {
			continue
		}
		n, known := map[string]*int{
			"gates": &gates, "datacenters": &shape.Datacenters, "workers": &shape.Workers, "cores": &cores,
			"disks": &disks,
		}[arg.Key]
		if !known {
			d.Fatalf(t, "cluster: %s is nothing that a cluster has", arg.Key)
		}
		arg.Scan(t, 0, n)
	}
	if gates != 1 {
		d.Fatalf(t, "cluster: gates is %d, must be 1", gates)
	}
	if disks > 0 { // the gate keeps its jobs on a disk
		shape.Disk, shape.Worker = &memory.Faults{}, longWorkerRetention
	}
	shape.Cores = uint32(cores)
	shape.Manager = func(_ *Stage, dc int, c *manager.Config) {
		c.ExtraFill = func() float64 { return s.fills[topo.Manager(dc)] }
	}
	p.commands, p.answers, p.over = make(chan *datadriven.TestData), make(chan string), make(chan struct{})
	scenario := &Scenario{ID: d.Pos, Shape: shape, Body: func(stage *Stage) { p.play(s, stage) }}
	go func() {
		defer close(p.over)
		defaults := choice.NewReplayer(nil, nil)
		p.outcome = check.Execute(check.Settings{Name: d.Pos, Chooser: defaults}, scenario.Play)
	}()
	return p.answer()
}

// play is the scenario's body.
func (p *play) play(s *script, stage *Stage) {
	s.stage, stage.audit.Mild = stage, s.mild
	stage.World.Observe(s.observe)
	stage.Client(0, func(env core.Env, c *client.Client) {
		s.env, s.client, s.facts.matchedSignal = env, c, env.NewSignal()
		p.answers <- "ok\n"
		for d := range p.commands {
			p.answers <- s.run(p.verbs[d.Cmd], d)
			s.disturb()
		}
		s.stage.audit.Disturbed = min(s.stage.audit.Disturbed, s.stage.World.Now())
	})
}

func (s *script) run(do verb, d *datadriven.TestData) string {
	if do == nil {
		return fmt.Sprintf("there is no command %s\n", d.Cmd)
	}
	s.facts.resetWanted()
	shown, err := do(s, d)
	switch {
	case err != nil:
		return fmt.Sprintf("error: %s\n", s.withJobNames(err.Error()))
	case shown == "":
		return "ok\n"
	}
	return strings.TrimRight(s.withJobNames(shown), "\n") + "\n"
}

// disturb records until when some node is down, paused or unreachable. The invariants that limit durations allow for
// that time.
func (s *script) disturb() {
	disturbed := s.partitioned
	for _, node := range s.stage.World.Nodes() {
		disturbed = disturbed || !node.Up() || node.Paused()
	}
	if disturbed {
		s.stage.audit.Disturbed = muchLater
	} else if s.stage.audit.Disturbed == muchLater {
		s.stage.audit.Disturbed = s.stage.World.Now()
	}
}

// muchLater stands for the end of an outage that still lasts.
const muchLater = 1000 * time.Hour

// argumentText returns the arguments of a command as they are written.
func argumentText(d *datadriven.TestData) string {
	var all []string
	for _, arg := range d.CmdArgs {
		all = append(all, arg.String())
	}
	return strings.Join(all, " ")
}
