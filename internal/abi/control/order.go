package control

import "time"

// The actions by which the driver of `windtunnel races`, which sends the requests, lets the host choose the order of a
// service's database statements. A group is a set of concurrent requests, and an order is one interleaving of their
// statements.
const (
	SetCatalog Action = "set catalog" // sends Request.Catalog, once for each start of the service
	BeginGroup Action = "begin group" // Reply.Absent means that the cluster ends before the group with Request.Number.
	BeginOrder Action = "begin order" // Reply.Absent means that the group gets no further order in this cluster.
	AwaitTurn  Action = "await turn"  // The reply comes when the request with Request.Number is to be sent.
	Responded  Action = "responded"   // The request with Request.Number has ended.
	EndOrder   Action = "end order"   // Reply.Order comes when the service has nothing left to do.
	JudgeOrder Action = "judge order" // Request.Judgement is about the latest order.

	// Between BeginSerial and EndSerial, the driver sends requests one by one. The host must not mistake their
	// statements for background work of the service.
	BeginSerial Action = "begin serial"
	EndSerial   Action = "end serial"

	// Skipped asks for the tables in which SKIP LOCKED may have skipped a row; the reply has them in Order.Skipped. It
	// may also be sent in a run whose statements the host does not order.
	Skipped Action = "skipped"
)

// Catalog is what an SQL server says about the names that statements may use.
type Catalog struct {
	Isolation   string // the default level, such as "read committed"; empty if it is not known
	Definitions []Definition
}

// Definition says which further tables a statement touches if it uses Name in the way that Use describes.
type Definition struct {
	Name   string
	Use    Use
	Source string // SQL that is only scanned for names, not parsed
}

// Use says when a Definition applies.
type Use string

// The uses.
const (
	IsTable  Use = "table"  // The name has rows of its own.
	IsView   Use = "view"   // Reading or writing the name reads or writes the tables in Source.
	OnUse    Use = "use"    // applies to any use of the name: a function or a policy
	OnWrite  Use = "write"  // applies to writes: a trigger, a default, or the check of a foreign key
	OnUpdate Use = "update" // applies to updates: the action of a foreign key
	OnDelete Use = "delete"
	Refers   Use = "refers" // the check of a foreign key that does not wait for updates of non-key columns

	HasColumns Use = "column"  // The source lists columns of the table.
	HasKey     Use = "key"     // A foreign key may refer to these columns.
	IsCoupled  Use = "coupled" // An update may change columns that it does not name.
)

// Order is what the host has seen of an order that has ended. In the reply that carries it, Reply.Delayed is the
// longest time for which the host has held back a statement.
type Order struct {
	Slept    time.Duration // for how long replies were held because another request was sleeping
	Conflict bool          // a database has reported a deadlock, a serialization failure or a constraint error
	Settles  bool          // the driver must wait until the data stops changing before it reads it
	// Skipped has the tables in which SKIP LOCKED may have skipped a row since the requests began.
	Skipped []string
}

// Judgement is the result of comparing an order with the serial runs.
type Judgement struct {
	Equal     bool   // the data and the responses equal the results of a serial run
	Key       string // the key of the order's finding, or empty
	Unchecked bool   // the order has neither passed nor failed
	// Unjudged says why the comparison cannot tell whether the data is right. It is empty if it can.
	Unjudged   string
	StoresTime bool // the requests have stored a time that is more exact than a second
	// Random has the columns that may have any value, because the serial runs differ in them.
	Random []string
}

// Throttled reports whether the order is unchecked only because the service has limited its concurrent requests.
func (j Judgement) Throttled() bool { return j.Equal && j.Unchecked && j.Unjudged == "" }
