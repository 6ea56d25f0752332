// Package dbwire has the code that the packages for the individual databases share. Each of those packages describes
// its database by a Database value.
//
// A Log turns the traffic of a server into transactions with readable statements, and FindAnomalies looks for known
// patterns among them. A Session is a minimal client for migrations and checks: a full driver would become a dependency
// of every user, and override the version of the driver that they test.
//
// The traffic comes from programs under test. Malformed input gives fewer statements, never a panic.
//
//simvet:outside it serves the host of a cluster, and tests
package dbwire

import (
	"bytes"
	"net/url"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

// Database is what the simulation knows of a kind of server. Package servers knows how to start it.
type Database struct {
	Protocol
	Kind       control.GuestKind
	Name       string
	Port       int
	Schemes    []string       // of its URLs
	URL        string         // a value of --with, with %s for the host
	Socket     string         // the name of its Unix socket, before the port
	Replicas   []string       // programs whose traffic with each other is replication
	LockFile   string         // a file that prevents a start if a power cut has left it empty
	DialTime   time.Duration  // how long the server takes to accept a connection on localhost
	NewTracker func() Tracker // nil if each reply belongs to the latest request
	// DeferCommit splits an autocommit statement into its execution and its commit. It is nil if the protocol cannot.
	DeferCommit func(request []byte) (_ Deferred, ok bool)
	// ConflictCodes has the byte sequences by which an error reply shows the SQLSTATE class 23 (a violated constraint)
	// or 40 (a deadlock or a serialization failure).
	ConflictCodes []string

	SQL           bool // The server has tables, logins and migrations, not keys and a password.
	AnyPassword   bool // The simulated server checks no password.
	StopsBySIGINT bool // After SIGTERM, the server would wait for its clients.
	SpeaksFirst   bool // The server sends a greeting before the client sends anything.
	NamesReplies  bool // Classify can name a reply without its request.
	// The login is an ordinary command: a client may ignore its timeout, and use the connection.
	LoginIsCommand      bool
	SlowCommits         bool // The server writes a commit log, and those writes can be delayed.
	InProcess           bool // whether the client runs the statements, and only announces them; see package sqlite
	SnapshotAtFirstRead bool // REPEATABLE READ takes its snapshot at the first read, not at the first statement.
}

// HasConflict reports whether a reply has a deadlock, a serialization failure or a violated constraint.
func (d *Database) HasConflict(reply []byte) bool {
	return slices.ContainsFunc(d.ConflictCodes, func(code string) bool { return bytes.Contains(reply, []byte(code)) })
}

// Deferred is a request split in two: Run executes the statement and yields its result, and Commit commits it.
type Deferred struct {
	Run, Commit []byte
	// Translate turns each part of the replies into what the client would have got for its own request.
	Translate func(reply []byte) []byte
}

// Protocol is how clients find a database and talk to it. The requests and replies that its methods take should begin
// at a message boundary.
type Protocol interface {
	// LoginOf returns the login of a URL, with defaults.
	LoginOf(u *url.URL) (Login, error)
	// Environ replaces the environment variables by which clients find a server, so that they point to a port of
	// localhost.
	Environ(env []string, port int, logins []Login) []string
	// NewDecoder returns nil if the traffic cannot be read. The greeting is what the server has sent first.
	NewDecoder(c Connection, greeting []byte) Decoder
	// Classify returns the class of a reply, and a name that similar replies share, such as "COMMIT".
	Classify(request, reply []byte) (class ReplyClass, name string)
	// Shape returns a text that the requests for one statement share, whatever its values, or nothing.
	Shape(request []byte) string
	// StateAfter reports whether the end of a reply shows that more will follow, or that a transaction is open.
	StateAfter(reply []byte) (busy, inTransaction bool)
	// EndsSetup reports whether a request is the first real work of the test, after logins and migrations; see Setup.
	// inTransaction comes from StateAfter.
	EndsSetup(s *Setup, request []byte, inTransaction bool) bool
}

// A Tracker takes the traffic of a connection, and returns the request to pass to Classify and Shape.
type Tracker func(data []byte, isRequest bool) (request []byte)

// Opaque is the Protocol of a program that is not a known database. Other protocols embed it for the methods that they
// do not need.
var Opaque Protocol = opaque{}

type opaque struct{}

func (opaque) LoginOf(*url.URL) (Login, error)                 { return Login{}, nil }
func (opaque) Environ(env []string, _ int, _ []Login) []string { return env }
func (opaque) NewDecoder(Connection, []byte) Decoder           { return nil }
func (opaque) Classify(_, _ []byte) (ReplyClass, string)       { return OtherReply, "" }
func (opaque) Shape([]byte) string                             { return "" }
func (opaque) StateAfter([]byte) (busy, inTransaction bool)    { return false, false }
func (opaque) EndsSetup(*Setup, []byte, bool) bool             { return false }

// ReplyClass says how much a reply matters to its client.
type ReplyClass int

// The classes.
const (
	OtherReply  ReplyClass = iota
	Handshake              // a part of setting up the connection
	Acknowledge            // a change has taken effect: the reply to a commit, or to a write outside of a transaction
	Prompt                 // lets the client run its statement, and must not be delayed; see Database.InProcess
)
