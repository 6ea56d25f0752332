package shm

// RequestFile is the descriptor from which a run server reads a byte for each run.
const RequestFile = 4

// MaxLateVariable is the size of Server.Variable, in bytes.
const MaxLateVariable = 256

// MaxSelection is the size of Server.Selection. Linux allows as many bytes in an argument.
const MaxSelection = 128 << 10

// NeighborSeparator stands between the names of several tests in Server.Selection, which then share a schedule.
const NeighborSeparator = "+"

// AllTests is the value of -test.run until Server.Selection replaces it.
const AllTests = ""

// Server is the shared memory of a run server, which lets many runs share one start. In this file, the start means all
// that a process does before its first test, such as package initialization.
type Server struct {
	Enabled uint64 // 1: the process stops where its first test begins, and serves runs from there
	// Marker is written to the standard output when the server is ready, and after each run.
	Marker [16]byte
	Pid    uint64 // the process of the run in progress, which leads a process group; 0: there is none
	Status uint64 // the wait status of the latest run

	// Variable is NAME=VALUE. When the first test begins, it replaces the environment variable of that name and length.
	Variable    [MaxLateVariable]byte
	VariableLen uint64

	// Selection is the name of a top-level test, a space, and the value of -test.run for it. If it is set, the shared
	// start ends before package testing selects tests, so one start can serve all tests.
	SelectionLen uint64
	Selection    [MaxSelection]byte
}

// Start is what every process reports about its start.
type Start struct {
	CPU      uint64   // ns
	Memory   uint64   // bytes of the heap
	Clock    uint64   // how the start has used the wall clock: ClockRead and ClockOfFiles
	Obstacle Obstacle // the first obstacle, during the start or later in the run
	Own      Obstacle // the value of Obstacle at the end of the start: an obstacle that the start itself has caused
}

// The bits of Start.Clock.
const (
	ClockRead    = 1 << iota // the start has read the wall clock; Results.ReadsClock covers the rest of the run
	ClockOfFiles             // the times of files depend on Schedule.ClockShift
)

// An Obstacle is a reason why a run in a server might differ from the same run in a new process.
type Obstacle uint64

// The obstacles.
const (
	NoObstacle      Obstacle = iota
	ObstacleSystem           // the processor or the kernel lacks something
	ObstacleEffect           // the start changes something outside of its memory
	ObstacleFile             // the start leaves a descriptor open
	ObstacleSplit            // the start has a TCP write that Schedule.Splits delivers in parts
	ObstacleThread           // the program needs a second thread
	ObstacleProcess          // the program starts a process
	ObstacleC                // the program calls C code
	ObstacleRank             // the schedule gives a priority to a goroutine of the start; other runs can be served
)
