package nodes

import (
	"cmp"
	"io/fs"
	"path"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/simlib/db"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// LocalServer is an installed server that an unmodified test finds on a port of localhost.
type LocalServer struct {
	Name     string // the name of the server's node
	Kind     control.GuestKind
	Port     int
	Logins   []dbwire.Login // the accounts, if the server is PostgreSQL or MySQL
	Password string         // the password that Redis requires, or empty
	File     string         // the file of SQLite; empty if the user has named none
}

// IsSQLite reports whether s is no real server, but stands for the SQLite file of a Service.
func (s LocalServer) IsSQLite() bool { return s.Kind == control.SQLite }

// forwarded returns the entry that forwards the server's port of localhost to its node.
func (s LocalServer) forwarded() shm.LocalServer {
	return shm.LocalServer{LocalPort: uint64(s.Port), Address: shm.AddressOf(s.Name), Port: uint64(db.Of(s.Kind).Port)}
}

// Args returns the arguments of Redis.
func (s LocalServer) Args() []string {
	if s.Password == "" {
		return nil
	}
	return []string{"--requirepass", s.Password}
}

// Setup is a command for the shell that prepares the data of local servers.
type Setup struct {
	Command string // empty: there is none
	Folder  string
	Env     []string // the whole environment of the command
}

// Local has servers with the data from which each run starts. PrepareLocal returns it.
type Local struct {
	Versions []string // of each server: "PostgreSQL 15.18"
	Docker   string   // the installed servers that stand in for Docker images; empty without Docker
	// Occupied is one of the servers' ports, if a real program on the user's computer listens on it, or else 0. Tests
	// may then start no processes, because these would reach the real program.
	Occupied int

	servers     []LocalServer
	snapshots   map[string]*snapshot // by node
	images      *images              // nil without Docker
	sqliteFiles []File               // the database with which a Service starts
	// root is the real folder that a Service sees as /, and workingFolder is the path from root to its working
	// directory. Both are empty unless its SQLite file lies above the working directory.
	root, workingFolder string
}

// LocalRun gives a Run local servers.
type LocalRun struct {
	*Local
	Faults []string // the kinds of faults that are injected during the test, but not during its TestMain
	// Service is set if the servers are on the localhost of the programs that the test starts, and not on the test's
	// own localhost. The test then starts the servers by their names.
	Service *Service

	// The run fills Refused with the calls that the simulated Docker has refused, and Exits with a description of each
	// container that has failed by itself.
	Refused []Refusal
	Exits   []string

	began, ended int64 // when the test began and ended, as last read from shm.Local
	testRuns     bool  // the test has begun and not ended
}

// Service describes the surroundings of the programs that windtunnel races starts.
type Service struct {
	Files []File // Files are on the disk of each Go program.
	Taps  []Tap  // Taps intercept the frames between the nodes and the network.
	// WithoutFaults says that the test asks for no faults. The host then keeps no copy of the servers' files, whose
	// write-ahead logs grow with each restore of the data.
	WithoutFaults bool
	// Observe gets each frame when it is sent, before any Tap does, and again when it arrives. It may be nil.
	Observe func(Transfer)
	// Read gets the data of each sent frame that Observe gets, unless the frame is from or to a database. It may be
	// nil.
	Read func(data []byte)
	// Unreachable gets each attempt of a program to connect to an address that no node has. It may be nil.
	Unreachable func(address, port uint64)
	// FailedFiles gets the failed file operations of each program that has ended. It may be nil.
	FailedFiles func([]fs.PathError)
}

// File is a file or a folder with which a node starts.
type File struct {
	Name     string // absolute, or relative to the working folder of the node
	Data     []byte
	IsFolder bool
}

// rootOr returns the real folder that an installed program sees as /: Local.root if it is set, or else the argument.
func (l *LocalRun) rootOr(usual string) string {
	if l == nil {
		return usual
	}
	return cmp.Or(l.root, usual)
}

// pathOf returns the absolute path of a file on the disk of a node.
func (l *Local) pathOf(f File) string {
	if path.IsAbs(f.Name) {
		return f.Name
	}
	return path.Join("/", l.workingFolder, f.Name)
}

// hasLocalServers reports whether the servers are on the localhost of a node.
func (r *Run) hasLocalServers(n *node) bool {
	return r.Local != nil && n.isTest() == (r.Local.Service == nil)
}

// installService puts the files of a Service on the disk of a node.
func (c *cluster) installService(n *node) error {
	if !c.run.hasLocalServers(n) {
		return nil
	}
	return c.install(n, slices.Concat(c.run.Local.Service.Files, c.run.Local.sqliteFiles))
}

// install puts the working folder of a Service and some files on the disk of a node.
func (c *cluster) install(n *node, files []File) error {
	l := c.run.Local
	n.disk.WorkingFolder = l.workingFolder
	err := n.disk.MakeFolder(l.workingFolder)
	for _, file := range files {
		if file.IsFolder {
			err = cmp.Or(err, n.disk.MakeFolder(l.pathOf(file)))
		} else {
			err = cmp.Or(err, n.disk.WriteFile(l.pathOf(file), file.Data, c.run.wallTime(c.clock.Now)))
		}
	}
	return err
}

// isServer reports whether a node is one of the local servers.
func (l *LocalRun) isServer(node string) bool {
	return l != nil && slices.ContainsFunc(l.servers, func(s LocalServer) bool { return s.Name == node })
}

// keepsPower reports whether a node is a local server that never has a power cut.
func (l *LocalRun) keepsPower(node string) bool {
	return l.isServer(node) && l.Service != nil && l.Service.WithoutFaults
}

// database returns the database of a local server's first login. It is empty for any other node.
func (l *LocalRun) database(node string) string {
	if l == nil {
		return ""
	}
	for _, s := range l.servers {
		if s.Name == node && len(s.Logins) > 0 {
			return s.Logins[0].Database
		}
	}
	return ""
}

// The range of the latency to a local server. It is like loopback on a busy machine, which is what tests expect.
const (
	localMinimum = 50 * time.Microsecond
	localMaximum = 350 * time.Microsecond
)

// shareLocalServers tells the process of the test where its servers are, before it starts.
func (c *cluster) shareLocalServers(n *node, m memory) {
	if !c.run.hasLocalServers(n) {
		return
	}
	if n.isTest() {
		c.net.MinLatency, c.net.MaxLatency = localMinimum, localMaximum
	}
	shared := &m.Value.Local
	shared.Count = uint64(len(c.run.Local.servers))
	for i, s := range c.run.Local.servers {
		shared.Servers[i] = s.forwarded()
		shared.Servers[i].DialTime = int64(db.Of(s.Kind).DialTime)
	}
	if c.run.hasDocker() {
		shared.Servers[shared.Count] = shm.LocalServer{
			LocalPort: DockerPort, Address: hostAddress, Port: shm.DockerPort,
		}
		shared.Count, shared.Docker = shared.Count+1, 1
	}
	if c.run.Local.Occupied != 0 {
		shared.NoChildren = 1
	}
}

// updateLocalServers acts on what the test has done since it last waited for the host, before its frames are sent. A
// server starts when it is first dialed, so a test pays only for the servers that it uses.
func (c *cluster) updateLocalServers(n *node) {
	l := c.run.Local
	if !n.isTest() || !c.run.hasLocalServers(n) {
		return
	}
	shared := &n.process.memory.Value.Local
	for i, s := range l.servers {
		if shared.Servers[i].Dialed != 0 && c.roster.named(s.Name) == nil && n.result == nil {
			c.outcome.fail(c.startLocal(s))
		}
	}
	if len(l.Faults) > 0 && l.began != int64(shared.Began) {
		c.clock.At(int64(shared.Began), func() {
			l.testRuns = true
			c.startLocalFaults()
		})
	}
	if l.ended != int64(shared.Ended) {
		c.clock.At(int64(shared.Ended), func() {
			l.testRuns = false
			c.injector.endFaults()
		})
	}
	l.began, l.ended = int64(shared.Began), int64(shared.Ended)
}

// startLocalFaults lets the faults begin if the test runs, and has a server that may get them.
func (c *cluster) startLocalFaults() {
	isReady := func(n *node) bool { return !n.isExemptFromFaults() }
	hasTarget := len(c.run.Local.servers) > 0 || slices.ContainsFunc(c.roster.servers(), isReady)
	if c.run.Local.testRuns && c.injector.faultPlan == nil && hasTarget {
		c.outcome.fail(c.injector.disturb(c.run.Local.Faults))
	}
}

// adjustTimes makes the times of the test's result count from the start of its process, as the times of its servers do:
// its TestMain may have taken long. It leaves out the events after a failure, which are the events of the teardown.
func adjustTimes(r *overlay.Result, shared *shm.Local) {
	if shared.Began == 0 {
		return
	}
	before := sinceEpoch(int64(shared.Began))
	r.Virtual += before
	for _, taken := range [][]overlay.Taken{r.Delays, r.Events} {
		for i := range taken {
			taken[i].At += before
		}
	}
	if failed, ok := r.Records.First(records.Failed); ok {
		r.Events = slices.DeleteFunc(r.Events, func(e overlay.Taken) bool { return e.At > failed.At })
	}
}
