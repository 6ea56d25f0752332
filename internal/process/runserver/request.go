package runserver

import (
	"errors"
	"os"
	"os/exec"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/process/writes"
)

// Options say how a run shares its start with other runs. The start is the initialization of the packages and TestMain.
// A served run continues from the start of a run server, and does not repeat it. With the zero value, the run is a new
// process whose start is determined by the run's seed.
type Options struct {
	// CommonStart gives the start the seed 0. The seed of the run then applies from the first test on.
	CommonStart bool
	// Preempts lets the goroutines of the start take turns at points that follow from the start's seed.
	Preempts bool
	// Variable replaces an environment variable of the same name and length when the first test begins. It has at most
	// shm.MaxLateVariable bytes.
	Variable string
	// Test, if it is set, is the top-level test that the pattern of the run selects. The start then sees no pattern, so
	// it is the same for all tests of the binary.
	Test string
	// Twin keeps the run from sharing a server with otherwise equal runs, to check whether the start is deterministic.
	Twin bool

	Pool        *Pool  // may be nil
	NewProcess  bool   // the run uses a new process; Pool only observes it
	ReportsStop bool   // If a served run stops, return a StoppedError instead of retrying in a new process.
	Obstacle    string // why the test cannot be served, if the caller knows a reason
}

// Report is what a run has shown about its start.
type Report struct {
	Preempted bool // see Options.Preempts
	Served    bool // a run server has made the run
	Shareable bool // nothing in the start prevents sharing it
	// StartUsesClock reports that the start depends on the time of day, and TestUsesClock that the rest of the run
	// does.
	StartUsesClock, TestUsesClock bool
	StartCPU                      time.Duration
	// CPU is the CPU time of the whole process outside of the kernel. For a served run, it is the elapsed real time.
	CPU time.Duration
	// Slept estimates how long a new process has used no CPU, and has waited for neither a core nor a disk.
	Slept time.Duration
}

// Test identifies a test.
type Test struct{ Binary, Pattern string }

// Request asks for a run.
type Request struct {
	Test       Test
	Start      string        // equal for runs whose starts are equal, apart from ClockShift
	ClockShift time.Duration // the offset of the run's simulated clock
	Timeout    time.Duration // applies separately to the start and to the rest of the run
	Blocks     int           // the bytes of shm.Run.Covered that are in use, one for each coverage block
	// Writes limits and records the changes of files. It must be nil for all requests with one Start, or for none.
	Writes *writes.Monitor

	// Command returns a process for the run, with a shm.Run as its only extra file, and a temporary folder.
	Command func(memory *os.File, folder string) *exec.Cmd
	// Write stores the schedule in a shm.Run, and Read takes the results from it.
	Write, Read func(memory *os.File) error
}

// Response is what a run leaves outside of its shm.Run.
type Response struct {
	Passed  bool
	Output  []byte   // includes the output of the start
	Refused []string // what the firewall has refused
}

// ErrNoServer means that no server has begun a run.
var ErrNoServer = errors.New("there is no run server")

// A StoppedError means that a server has begun a run or its start, and has not ended it.
type StoppedError struct {
	CPU     time.Duration // If the run took too long, it has used at least this much outside of the kernel.
	Slept   time.Duration // The run has also slept at least this long: see Report.
	Crashed bool          // The start of the server has panicked or exited.
}

func (StoppedError) Error() string { return "the run server has stopped the run" }

var errTooLong = errors.New("a run has taken too long")

// obstacleError is a reason why a server cannot serve. It ends the server, or a run in it.
type obstacleError shm.Obstacle

func (e obstacleError) Error() string { return obstacleTexts[shm.Obstacle(e)] }

var obstacleTexts = map[shm.Obstacle]string{
	shm.ObstacleSystem:  "sharing it needs Linux on amd64, with /proc/self/pagemap",
	shm.ObstacleEffect:  "it changes files or other state of the operating system",
	shm.ObstacleFile:    "it leaves a file open",
	shm.ObstacleSplit:   "it writes more than one segment to a TCP connection",
	shm.ObstacleThread:  "a goroutine locks its thread or blocks in a system call",
	shm.ObstacleProcess: "the test binary starts a process",
	shm.ObstacleC:       "the test binary calls C code",
	shm.ObstacleRank:    "the schedule delays one of its goroutines",
}
