package overlay

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
	"unsafe"

	"github.com/windtunnel/windtunnel/internal/group"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// A Delay holds a goroutine back at one of its points, or at all of them.
type Delay struct {
	Goroutine uint32 // the same in all runs in which its ancestors in the test started the same goroutines before it
	Point     uint32 // the number of the goroutine's synchronisation operation, from 1
	// Kind is the goroutine's rank if Point is 0, from 1 to MaxRank: it runs only while no goroutine with a lower rank,
	// or without any, can run.
	Kind Kind
}

// Kind says for how long a goroutine is held back.
type Kind uint8

// The kinds of delays.
const (
	Yield    Kind = 1 // until no other goroutine can run
	MinStall Kind = 2 // also while timers fire, for up to 78.125 µs of virtual time
	MaxStall Kind = 8 // the same for 5 ms; each kind between them is twice as long as the one before
)

// Stall returns for how much virtual time timers may fire before a goroutine with such a delay continues.
func (k Kind) Stall() time.Duration {
	if k < MinStall || k > MaxStall {
		return 0
	}
	return 5 * time.Millisecond >> (MaxStall - k)
}

// MaxRank is the largest rank of a goroutine.
const MaxRank = 255

// MaxDelays is the largest number of delays in a run. Once a run has had that many, no goroutine is held back.
const MaxDelays = 4096

// Run runs one test of a binary under one schedule.
type Run struct {
	Binary string // built with an Overlay
	Folder string // the package's, where its tests expect to run
	Test   string // for -test.run
	Args   []string
	Env    []string // in addition to that of this process

	Seed   uint64  // of the random numbers that the program draws
	Delays []Delay // of this schedule
	// DelaySeed adds random delays, as Strategy says. Zero adds none.
	DelaySeed uint64
	Strategy  Strategy

	Describe bool          // fill in Result.Events, and Taken.Function and Taken.Stack
	Outside  bool          // allow connections to other machines
	MaxSteps uint64        // how often goroutines may be picked to run before the test fails; 0: no limit
	MaxSpin  time.Duration // of processor time without a synchronisation operation; 0: 20 s
	Memory   uint64        // bytes that the program may use at a time; 0: 1.5 GB
	Timeout  time.Duration // of real time; 0: 20 s

	// Prepare changes the command before it starts, for example to run the test in a debugger. Its file descriptors and
	// its environment must reach the test. If it sets Stdout, Result.Output is empty. Nil: the command stays as it is.
	Prepare func(test *exec.Cmd)
	// Started is called with the process when there is one, unless it runs in a debugger. It may be nil.
	Started func(*os.Process)
}

const (
	defaultMemory  = 1500 << 20
	defaultTimeout = 20 * time.Second
	defaultMaxSpin = 20 * time.Second
)

// Result is what happened in a run.
type Result struct {
	Passed   bool
	TimedOut bool   // in real time: the process was killed
	Output   []byte // of the test, standard output and standard error together

	Ran     bool // the test was found
	Steps   uint64
	Points  uint64
	Hash    uint64 // of the order in which goroutines ran
	Order   uint64 // the same, but delays that let no other goroutine run do not change it
	Changes uint64 // how often another goroutine ran than before
	Virtual time.Duration
	// Left is the number of goroutines that the test has left behind. Their stacks are in the output, after the line
	// "windtunnel: goroutines that the test has left behind:".
	Left int
	// Blocked is the number of system calls that waited so long that other goroutines ran meanwhile. Such a run may be
	// different the next time.
	Blocked int
	Delays  []Taken
	Events  []Taken  // the points, of kind 0, if the run was described; at most 8192
	Notes   []string // "refused tcp 192.0.2.1:80": what the test wanted from outside
	// Whoever runs the test as one of several nodes sets these.
	Nodes  int     // that the test has started
	Faults []Fault // of their machines and their network, by time
	// Trace has what happened between the nodes of a run that was described, and Choices what was not the default
	// about their network, their disks and their faults.
	Trace   []trace.Event
	Choices []trace.Choice
	// Assertions is set by whoever reads the reports of the program, in their order.
	Assertions []Assertion
}

// Assertion is the report that an assertion of a program is true, or false, for the first time in a process.
type Assertion struct {
	Kind    string // "Always", "AlwaysOrUnreachable", "Sometimes", "Reachable" or "Unreachable"
	Name    string
	Held    bool
	File    string
	Line    int
	Details string        // values that the program has reported with a broken one, as JSON
	Node    string        // empty in a test without a cluster
	At      time.Duration // virtual time by which it had happened; 0 without a cluster
}

// Fault is what went wrong on a simulated machine, or in its network.
type Fault struct {
	Kind    string // as package sim names it
	Node    string // empty for the network
	At      time.Duration
	Text    string  // "its process is killed"
	Effects uint64  // how much it affected; 0: it made no difference
	Stack   []Frame // of the operation at which it happened, if it was one of a program
	Lost    []Loss  // what a power cut has done to the disk
}

// Loss is something that a power cut has taken from a disk, or could not judge.
type Loss struct {
	What  string  // "the renaming of /new to /state"
	Stack []Frame // of the program that did it, if the run was described
}

// Taken is a delay that took place.
type Taken struct {
	Delay
	At       time.Duration // virtual time since the test began
	Function string        // what the goroutine runs
	Stack    []Frame       // where it was held back, innermost first; for point 0, where it was started
	Cut      bool          // outer frames are missing from Stack, because their names are too long
	Node     string        // on which the goroutine runs; set by whoever runs several, and empty for the test itself
	Step     uint64        // of their trace, if the run was described
}

// Frame is a line of a stack.
type Frame struct {
	Function string
	File     string
	Line     int
}

// shared begins the memory that this process and that of the test share: seededRun in source/runtime.go.txt. The given
// delays follow, and then the taken ones.
type shared struct {
	Magic, Seed, DelaySeed, Every, Early, Ranked, Limit, MaxSteps, MaxSpin, Flags, Given uint64
	Started, Steps, Points, Hash, Order, Changes, Latest, Virtual, Left, Blocked, Taken  uint64
	Noted, Events                                                                        uint64
	Notes                                                                                [4096]byte
}

// takenOffset is where the taken delays begin. A given one has three numbers.
const takenOffset = int(unsafe.Sizeof(shared{})) + MaxDelays*3*8

const (
	maxEvents     = 8192
	magic         = 0x77696e6474756e04
	flagDescribe  = 1
	flagOutside   = 2
	sharedRunFile = 3 // the descriptor in the test's process
)

// Start runs the test and waits for its end. The error means that there was no run, not that the test failed.
func (r Run) Start(ctx context.Context) (Result, error) {
	if len(r.Delays) > MaxDelays {
		return Result{}, fmt.Errorf("%d delays, must be at most %d", len(r.Delays), MaxDelays)
	}
	memory, err := os.CreateTemp("", "windtunnel-run-")
	if err != nil {
		return Result{}, err
	}
	defer memory.Close()
	if err := os.Remove(memory.Name()); err != nil {
		return Result{}, err
	}
	if err := r.share(memory); err != nil {
		return Result{}, err
	}
	// The name has always the same length, because programs keep it in memory.
	folder := filepath.Join(os.TempDir(), fmt.Sprintf("windtunnel-test-%016x", rand.Uint64()))
	if err := os.Mkdir(folder, 0o700); err != nil {
		return Result{}, err
	}
	defer os.RemoveAll(folder)
	timeout := cmp.Or(r.Timeout, defaultTimeout)
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	args := append([]string{"-test.run", r.Test, "-test.timeout", "0"}, r.Args...)
	command := exec.CommandContext(limited, r.Binary, args...)
	command.Dir, command.ExtraFiles = r.Folder, []*os.File{memory}
	command.Env = append(os.Environ(), r.Env...)
	command.Env = append(command.Env, "TMPDIR="+folder, "GOMAXPROCS=1", "GODEBUG="+godebug(command.Env),
		"GORACE=atexit_sleep_ms=0", "GOTRACEBACK=all", "WINDTUNNEL_RUN="+strconv.Itoa(sharedRunFile))
	var output bytes.Buffer
	command.Stdout, command.Stderr = &output, &output
	command.WaitDelay = time.Second // a process that the test has started may still have the output open
	if r.Prepare != nil {
		r.Prepare(command)
	}
	if command.Stdin != nil { // a debugger has the terminal, and its keys
		err = command.Run()
	} else {
		err = group.RunAndTell(command, r.Started)
	}
	if ctx.Err() != nil {
		return Result{}, ctx.Err()
	}
	var exited *exec.ExitError
	if err != nil && !errors.As(err, &exited) && !errors.Is(err, exec.ErrWaitDelay) && limited.Err() == nil {
		return Result{}, err
	}
	result, readErr := readShared(memory)
	result.Passed, result.TimedOut, result.Output = err == nil, limited.Err() != nil, output.Bytes()
	return result, readErr
}

// godebug returns the GODEBUG of an environment with the settings that a run needs.
func godebug(env []string) string {
	settings := "asyncpreemptoff=1,asynctimerchan=0"
	for _, variable := range slices.Backward(env) {
		if value, ok := strings.CutPrefix(variable, "GODEBUG="); ok && value != "" {
			return value + "," + settings
		}
	}
	return settings
}

// share writes the schedule for the test's process.
func (r Run) share(memory *os.File) error {
	s := &shared{
		Magic: magic, Seed: r.Seed, DelaySeed: r.DelaySeed,
		Every: r.Strategy.Every, Early: r.Strategy.Early, Ranked: r.Strategy.Ranked,
		Limit: cmp.Or(r.Memory, defaultMemory), MaxSteps: r.MaxSteps,
		MaxSpin: uint64(cmp.Or(r.MaxSpin, defaultMaxSpin)), Given: uint64(len(r.Delays)),
	}
	if r.Describe {
		s.Flags |= flagDescribe
	}
	if r.Outside {
		s.Flags |= flagOutside
	}
	delays := slices.SortedFunc(slices.Values(r.Delays), func(a, b Delay) int {
		return cmp.Or(cmp.Compare(a.Goroutine, b.Goroutine), cmp.Compare(a.Point, b.Point))
	})
	data, err := binary.Append(nil, binary.NativeEndian, s)
	if err != nil {
		return err
	}
	for _, d := range delays {
		for _, number := range []uint64{uint64(d.Goroutine), uint64(d.Point), uint64(d.Kind)} {
			data = binary.NativeEndian.AppendUint64(data, number)
		}
	}
	if _, err := memory.Write(data); err != nil {
		return err
	}
	return memory.Truncate(int64(takenOffset + (MaxDelays+maxEvents)*takenSize))
}

func readShared(memory *os.File) (Result, error) {
	var s shared
	if _, err := memory.Seek(0, 0); err != nil {
		return Result{}, err
	}
	if err := binary.Read(memory, binary.NativeEndian, &s); err != nil {
		return Result{}, err
	}
	r := Result{
		Ran: s.Started > 0, Steps: s.Steps, Points: s.Points, Hash: s.Hash, Order: s.Order, Changes: s.Changes,
		Virtual: time.Duration(s.Virtual), Left: int(s.Left), Blocked: int(s.Blocked),
	}
	if noted := strings.TrimSuffix(string(s.Notes[:s.Noted]), "\n"); noted != "" {
		r.Notes = strings.Split(noted, "\n")
	}
	var err error
	if r.Delays, err = readTaken(memory, 0, int(s.Taken)); err != nil {
		return Result{}, err
	}
	r.Events, err = readTaken(memory, MaxDelays, int(s.Events))
	return r, err
}

// takenSize is the size of seededTaken: five numbers and a text.
const takenSize = 5*8 + 472

// readTaken reads n records, the first of which is number first in the memory.
func readTaken(memory *os.File, first, n int) ([]Taken, error) {
	records := make([]byte, n*takenSize)
	if _, err := memory.ReadAt(records, int64(takenOffset+first*takenSize)); err != nil {
		return nil, err
	}
	taken := make([]Taken, n)
	for i := range taken {
		taken[i] = decodeTaken(records[i*takenSize : (i+1)*takenSize])
	}
	return taken, nil
}

func decodeTaken(record []byte) Taken {
	number := func(i int) uint64 { return binary.NativeEndian.Uint64(record[i*8:]) }
	taken := Taken{
		Delay: Delay{uint32(number(0)), uint32(number(1)), Kind(number(2))},
		At:    time.Duration(number(3)),
	}
	text := record[5*8:]
	lines := strings.Split(string(text[:number(4)]), "\n")
	if taken.Cut = int(number(4)) == len(text); taken.Cut && len(lines) > 1 {
		lines = lines[:len(lines)-1] // it may lack digits of the line number
	}
	taken.Function, taken.Stack = lines[0], parseStack(lines[1:])
	return taken
}

// ParseStack reads a stack that a process has written for the one that started it: a line a function, with a tab before
// its place.
func ParseStack(text string) []Frame {
	return parseStack(strings.Split(strings.Trim(text, "\n"), "\n"))
}

func parseStack(lines []string) (stack []Frame) {
	for _, line := range lines {
		function, place, _ := strings.Cut(line, "\t")
		colon := strings.LastIndexByte(place, ':')
		if colon < 0 {
			break // the text was cut off
		}
		number, err := strconv.Atoi(place[colon+1:])
		if err != nil {
			break
		}
		stack = append(stack, Frame{function, place[:colon], number})
	}
	return stack
}
