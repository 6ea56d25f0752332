package dockerapi

import (
	"fmt"
	"io"
	"syscall"
	"time"
)

// Host is the side of the simulated Docker that runs the server of each container, such as PostgreSQL, as a node. Its
// methods must not call the Engine, which serves the Docker API.
type Host interface {
	Now() time.Time
	After(d time.Duration, do func())

	// Create adds a node with the files of a server, and returns its IP address and the log of Server.Initialize. The
	// error may be a Refusal, or an Exit if the server does not start for the initialization.
	Create(node string, s Server) (address, log string, err error)
	// Start starts the server of a node, and reports whether it listens. Engine.Exited is called when it has ended.
	Start(node string) bool
	Signal(node string, signal syscall.Signal)
	Freeze(node string, frozen bool)
	Remove(node string)
	// Output returns what the server has printed since it began to listen, or since the previous call.
	Output(node string) string
	// Dial connects to a server from within its container.
	Dial(node string, port int, conn *Conn) Peer

	// Publish makes a port of the test's localhost lead to a port of a node, or of the host if node is empty. The error
	// may be a Refusal.
	Publish(localPort int, node string, port int) error
	Unpublish(localPort int)
}

// Server is the server that the entry point of an image configures from the command, the variables and the files of a
// container.
type Server struct {
	Image Image
	Port  int
	Args  []string // Args name no file of the real machine.

	// The other fields are only for PostgreSQL and MySQL.
	Settings []string // Settings has name=value for each setting in Args.
	Locale   Locale   // Locale and Access are only for PostgreSQL.
	Access   string   // Access is the content of pg_hba.conf.
	// Initialize prepares the data of the server, which runs outside of the cluster for that. At this point, PostgreSQL
	// has the user postgres and the database control.Database, and MySQL has root and mysql.User. Initialize must have
	// the same effect for servers with the same Key.
	Initialize func(dial Dial) (log string, err error)
	Key        string
}

// Dial connects to the server of a container, from its own localhost.
type Dial = func() (io.ReadWriteCloser, error)

// Locale says how PostgreSQL sorts and classifies text.
type Locale string

// The locales.
const (
	English    Locale = "en_US.utf8"
	CodePoints Locale = "C.UTF-8"
	Bytes      Locale = "C"
)

// A Refusal names something that a test has asked for, and that is not simulated: "the image mongo:8".
type Refusal string

func (r Refusal) Error() string { return "the simulated Docker refuses " + string(r) }

func refuse(format string, args ...any) error { return Refusal(fmt.Sprintf(format, args...)) }

// Exit is the code with which the entry point of a container has failed.
type Exit int

func (e Exit) Error() string { return fmt.Sprintf("exit code %d", int(e)) }
