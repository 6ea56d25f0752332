package control

// The actions that apply only to guests, which are installed servers that are not written in Go. These actions need
// Request.Guest, and so does the action Start if it starts a guest.
const (
	Snapshot Action = "snapshot" // saves a node whose migration function has run, and ends the run
	Mute     Action = "mute"     // leaves later SQL statements out of reports, until Unmute
	Unmute   Action = "unmute"
)

// GuestKind says which server a guest is. It is empty for a guest that Request.Program names.
type GuestKind string

// The kinds.
const (
	Postgres GuestKind = "postgres"
	MySQL    GuestKind = "mysql"
	Redis    GuestKind = "redis"
)

// Where the known servers listen, and the database in which migrations run.
const (
	PostgresPort = 5432
	MySQLPort    = 3306
	RedisPort    = 6379
	Database     = "app"
)

// Guest says how a guest starts.
type Guest struct {
	Kind       GuestKind   `json:"kind,omitempty"`
	Settings   []string    `json:"settings,omitempty"` // settings of PostgreSQL or MySQL: name=value
	Migrations []Migration `json:"migrations,omitempty"`
	Primary    string      `json:"primary,omitempty"` // the node that it replicates, or that a Sentinel monitors
	Config     string      `json:"config,omitempty"`  // the configuration file of Redis
	// Function identifies a function of the test that runs after the migrations. If the host has no snapshot of the
	// resulting database yet, it sets Reply.Absent. The run then exists only to prepare the database: the test calls
	// the function, and asks for a Snapshot.
	Function string `json:"function,omitempty"`
}

// Migration is either a pattern for files with SQL, or the SQL itself.
type Migration struct {
	Files string `json:"files,omitempty"`
	SQL   string `json:"sql,omitempty"`
}
