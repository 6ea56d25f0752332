package nodes

import (
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/assertions"
	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/clusterhost/nodedisk"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// node is a machine with its program.
type node struct {
	name    string
	address uint64
	program control.Request // program says how the program is started.
	binary  string
	disk    *nodedisk.Disk
	output  *os.File // output has what the processes of the program have printed.

	env        []string       // env has NAME=VALUE pairs that are added to the environment of the test.
	policy     *restartPolicy // policy is nil if an exit is a failure.
	shutdown   *shutdown      // shutdown is set while a graceful restart waits for the program to exit.
	diskFaults diskFaults
	container  *container // container is nil unless the test has started the node through Docker.

	outputBegins   int64         // outputBegins is the offset of the output of the latest process.
	outputRecorded int64         // outputRecorded is the offset up to which the trace has the output.
	woke           int64         // woke is when its latest window began.
	crash          *records.Node // crash records its first panic, fatal error or data race, if it had one.

	process *process        // process is nil while no program runs.
	result  *overlay.Result // result is set when the latest process has ended.
	code    int             // code is the exit code of that process.
	off     bool            // off says that the machine has no power.
	paused  bool
	frozen  bool // frozen says that the test has paused its container. The end of a fault does not change that.
	ending  bool // ending says that the exit of the process is expected.
	skew    int64
	slow    time.Duration // slow is the sum of the delays of its slow links.
	frames  uint64        // frames counts those that it has sent, and those that were sent to it.

	powerFault *overlay.Fault // powerFault is the episode in which the power may fail.
	latestCut  *overlay.Fault // latestCut is the fault by which the power has failed last.
	diskErrors uint64         // diskErrors counts those that the disk had before this process.
	powerEnds  bool           // powerEnds says that the power fails when the program ends, if not before.

	next    int64   // next is when the node next runs if nobody sends it anything.
	ran     int64   // ran is the end of its latest window.
	until   int64   // until is the end of the window that is about to begin.
	resumed int64   // resumed is the end of its latest pause. Its clock is never earlier.
	pending []frame // pending has the frames on their way to the node, sorted by arrival.
	waiting []*conversation
}

// process is one life of a node.
type process struct {
	link    runner
	others  [2]*os.File // others are the ends of the link's pipes that the process inherits.
	memory  memory
	log     *assertions.Log
	command *exec.Cmd // command may be read by other goroutines once the process has ended.
	started atomic.Pointer[os.Process]
	began   int64
	ended   chan struct{}
	result  overlay.Result
	err     error
}

const firstPid = 5_000_000 // This exceeds every real process ID, so a stray signal hits nobody.

// add makes a node whose program does not run yet.
func (c *cluster) add(n *node) error {
	n.address, n.next = shm.AddressOf(n.name), never
	if other := c.byAddress[n.address]; other != nil {
		return fmt.Errorf("the names %s and %s have the same address: choose another name", other.name, n.name)
	}
	c.nodes = append(c.nodes, n)
	c.byAddress[n.address] = n
	if n == c.test {
		return nil
	}
	label := c.label(n.name)
	folder := filepath.Join(c.folder, label)
	if err := os.Mkdir(folder, 0o755); err != nil {
		return err
	}
	newDisk := nodedisk.NewStandard
	if c.Test.FirstModel {
		newDisk = nodedisk.New
	}
	var err error
	if n.disk, err = newDisk(folder, label, c.disks); err != nil {
		return err
	}
	n.output, err = os.OpenFile(folder+".out", os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	n.disk.SetDescribe(c.Test.Describe)
	return err
}

// label makes the name of a node or a choice unique: several subtests may use one name.
func (c *cluster) label(name string) string {
	if c.cleared == 0 {
		return name
	}
	return fmt.Sprintf("%s#%d", name, c.cleared+1)
}

// free removes the files of a node whose process has ended.
func (c *cluster) free(n *node) {
	c.reportCrash(n)
	c.freeGuest(n)
	if n.disk != nil {
		n.disk.Close()
		nodedisk.Recycle(n.disk.Folder)
		c.fail(os.RemoveAll(filepath.Dir(n.disk.Folder)))
	}
	if n.output != nil {
		n.output.Close()
		_ = os.Remove(n.output.Name()) // the folder of the run is removed in any case
	}
}

func (n *node) hasProgram() bool { return n.program.Action != "" }

// boot starts the program of a node, and lets it run until it has initialised its packages.
func (c *cluster) boot(n *node) error {
	if n.program.Guest != nil {
		return c.bootGuest(n)
	}
	memory, err := newMemory()
	if err != nil {
		return err
	}
	link, err := newLink()
	if err != nil {
		memory.Close()
		return err
	}
	p := &process{began: c.now, link: link, others: link.others, memory: memory, ended: make(chan struct{})}
	c.lives[n.name]++
	run, tag := c.Test, uint64(maxTag)
	if n != c.test {
		run.Seed = c.seedOf(n)
		run.Folder, run.MaxSteps = n.disk.Folder, 0
		tag = run.Seed>>32%maxTag + 1
		if n.program.Function == 0 {
			run.Binary = n.binary
			memory.Value.Program = 1
		}
	}
	memory.Value.Tag = tag
	run.Delays = tagged(run.Delays, tag)
	c.openLog(p, run.Binary)
	run.Started = p.started.Store
	run.Prepare = func(command *exec.Cmd) { c.prepare(n, p, command) }
	c.Debugger.prepare(n.name, memory, &run)
	memory.Value.Pid = firstPid + c.lives[n.name]
	memory.Value.Address = n.address
	memory.Value.Now = uint64(c.now)
	memory.Value.Until = uint64(c.now)
	memory.Value.Skew = n.skew
	memory.setName(n.name)
	c.shareLocal(n, memory)
	n.process, n.off, n.paused, n.ending, n.result = p, false, false, n.program.Ends, nil
	n.diskErrors = c.diskErrors(n)
	c.record.booted(n)
	c.beginOutput(n)
	go func() {
		p.result, p.err = run.Start(c.ctx)
		close(p.ended)
		for _, end := range p.others {
			end.Close() // A wait for the node then sees EOF.
		}
	}()
	c.await(n)
	if n.result == nil {
		c.affinity.pinProcess(p.started.Load())
	}
	c.route(n)
	return nil
}

// seedOf returns the seed for the random numbers of a node in its current life.
func (c *cluster) seedOf(n *node) uint64 {
	return choice.Mix(choice.HashString(c.Test.Seed^c.NodeSeed, n.name), c.lives[n.name])
}

// maxTag is the largest tag. That is the highest byte of the numbers of a process's goroutines, from 1 on.
const maxTag = 255

// tagged returns the delays of the process with a tag. Those of all processes may be more than one can be given.
func tagged(delays []overlay.Delay, tag uint64) []overlay.Delay {
	return slices.DeleteFunc(slices.Clone(delays), func(d overlay.Delay) bool { return uint64(d.Goroutine>>24) != tag })
}

// prepare changes the command of a test's process to that of a node.
func (c *cluster) prepare(n *node, p *process, command *exec.Cmd) {
	if n == c.test && c.Test.Prepare != nil {
		c.Test.Prepare(command)
	}
	if n == c.test && c.hasSecondModel() {
		command.Env = append(command.Env, control.SecondModelVariable+"=1")
	}
	if n != c.test {
		command.Env = slices.Concat(command.Env, inherited(n.program.Env), n.env)
		command.Stdout, command.Stderr = n.output, n.output
		if n.program.Function == 0 {
			name, _, _ := strings.Cut(path.Base(path.Join(c.Test.Folder, n.program.Program)), "@")
			command.Args = append([]string{name}, n.program.Args...)
		} else {
			function := control.Request{Node: n.name, Function: n.program.Function, Args: n.program.Args}
			command.Env = append(command.Env, function.Variable())
		}
	}
	descriptor := func(file *os.File) uint64 {
		command.ExtraFiles = append(command.ExtraFiles, file)
		return uint64(len(command.ExtraFiles) + 2)
	}
	p.memory.Value.Link = descriptor(p.others[0])
	descriptor(p.others[1])
	command.Env = append(command.Env, fmt.Sprintf("%s=%d", shm.NodeVariable, descriptor(p.memory.File)))
	if n != c.test {
		c.fail(n.disk.Prepare(command))
	}
	p.log.Inherit(command)
	p.command = command
}

// inherited returns the environment that a node has from the test that starts it, without what is for the test's own
// process.
func inherited(env []string) []string {
	own := []string{
		"TMPDIR", "GOMAXPROCS", "GODEBUG", "GORACE", "GOTRACEBACK", "WINDTUNNEL_OPS", control.TestVariable,
		control.SecondModelVariable, control.SharedVariable,
	}
	return slices.DeleteFunc(slices.Clone(env), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return slices.Contains(own, name) || strings.HasPrefix(name, "_INDTUNNEL_") // used by package overlay
	})
}

// setenv adds variables to the environment of the programs that the node starts later.
func (n *node) setenv(variables []string) error {
	if len(inherited(variables)) < len(variables) {
		return fmt.Errorf("%q cannot be set: the simulation controls this variable", variables)
	}
	n.env = append(n.env, variables...)
	return nil
}

// due returns when something happens next in the node: never, if it does not run.
func (n *node) due() int64 {
	switch {
	case n.process == nil || n.paused || n.frozen:
		return never
	case len(n.pending) > 0:
		return min(n.next, n.pending[0].at)
	}
	return n.next
}

// grant lets the node run until a moment.
func (c *cluster) grant(n *node, until int64) {
	memory := n.process.memory
	pending := n.pending
	n.woke = max(min(n.due(), until), n.resumed)
	n.pending = memory.receive(pending, until)
	if len(n.pending) > 0 {
		until = min(until, n.pending[0].at) // The inbox had no room for more.
	}
	memory.Value.Now = uint64(n.resumed)
	memory.Value.Until = uint64(until)
	memory.Value.Skew = n.skew
	c.record.granted(n, pending[:len(pending)-len(n.pending)], until)
	n.ran = until
	n.process.link.run()
}

// await waits until the node has run to the end of its window, or has ended.
func (c *cluster) await(n *node) {
	p := n.process
	c.watchdog.begin(p)
	waits := p.link.wait()
	c.watchdog.end()
	if waits {
		c.recordOutput(n, false)
		n.next = int64(min(p.memory.Value.Next, never))
		return
	}
	<-p.ended
	if p.err != nil {
		c.fail(fmt.Errorf("node %s: %w", n.name, p.err))
	}
	n.next, n.result = never, &p.result
	c.recordOutput(n, true)
	c.checkCrash(n)
	c.endLocal(n)
	if n != c.test {
		for _, taken := range [][]overlay.Taken{p.result.Delays, p.result.Events} {
			for i := range taken {
				taken[i].Node = n.name
				taken[i].At += time.Duration(p.began - epoch)
			}
		}
	}
	c.results = append(c.results, p.result)
}

// endOf returns what is known of a program that has ended.
func (c *cluster) endOf(n *node) control.Reply {
	return control.Reply{Code: n.code, Output: n.printed(), Off: n.off}
}

// gone notes that the process of the node has ended. Its machine closes the connections, unless the power is off.
func (c *cluster) gone(n *node) {
	command, lived := n.process.command, time.Duration(n.woke-n.process.began)
	n.process.close()
	n.process = nil
	if n == c.test {
		return
	}
	fails := c.failsItself(n)
	if !n.off {
		c.closed(n)
	}
	n.code = -1
	if command != nil { // It is nil if the process could not be started.
		n.code = command.ProcessState.ExitCode()
	}
	c.record.ended(n, false)
	switch {
	case fails:
		c.powerFailed(n)
	case n.container != nil:
		c.containerGone(n)
	case !n.ending:
		c.exited(n, lived)
	}
	if n.shutdown != nil {
		c.endShutdown(n)
	}
	for _, waiting := range n.waiting {
		waiting.reply(c.endOf(n))
	}
	n.waiting = nil
}

func (p *process) close() {
	p.link.close()
	p.memory.Close()
	p.log.Close()
}
