package control

// SQLite is not a server, but a file on the disk of a service; see package sqlite. A placeholder node represents the
// file. Its Start request has the path in Request.Args, and the service's node in Request.Nodes.
const SQLite GuestKind = "sqlite"

// SQLitePort is the port, on the placeholder node and on localhost, to which a service announces its statements.
const SQLitePort = 1

// The actions on the placeholder node. Reply.Absent means that the file cannot be changed now, because the service uses
// it.
const (
	// ReadSQLite returns a sqlite.Content as JSON in Reply.Output. It omits the rows of the tables in Request.Args, and
	// of tables with more bytes than Request.Number.
	ReadSQLite    Action = "read sqlite"
	SaveSQLite    Action = "save sqlite"    // Reply.Code is the Request.Number for RestoreSQLite.
	RestoreSQLite Action = "restore sqlite" // puts back what SaveSQLite has kept
	ShiftSQLite   Action = "shift sqlite"   // makes the next rowids jump ahead, to reveal which values are IDs
)

// FindSQLite asks which databases the programs of any node have created or changed. Reply.Streams has their paths.
const FindSQLite Action = "find sqlite"
