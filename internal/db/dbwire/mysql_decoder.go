package dbwire

import (
	"cmp"
	"time"
)

// mysqlDecoder pairs the commands of a connection with their replies, which come in the same order. No packet of a
// reply says what it is: that follows from the command, and from the packets before it.
type mysqlDecoder struct {
	session
	capabilities uint64 // They are those of the server, and then those that the client shares.
	stage        connectionStage
	pending      []*mysqlCommand // The server works on the first one.
	prepared     map[uint32]*mysqlPrepared

	inTransaction bool   // The latest status has said so.
	nextIsolation string // SET TRANSACTION has chosen it for one transaction.
}

// connectionStage says what the next packet of the client is.
type connectionStage int

const (
	beforeLogin connectionStage = iota
	sendingCommands
	sendingFile // LOAD DATA LOCAL has asked for it.
	unreadable
)

// mysqlCommand is a request whose reply has not ended.
type mysqlCommand struct {
	code byte
	body payload
	at   time.Duration
	// next takes the next packet of the reply. It is nil until the server works on the command.
	next func(body payload, at time.Duration)

	statements [][]token      // These have not ended yet.
	statement  *Statement     // It is the first of them, in the log.
	prepared   *mysqlPrepared // It is nil in the text protocol.
	columns    []mysqlType
	rows       []string // These are the first ones.
}

// latestPrepared is the ID by which a client of MariaDB names a statement before it has the reply to comPrepare.
const latestPrepared = 1<<32 - 1

func newMySQLDecoder(s session, greeting payload) *mysqlDecoder {
	const idAndSalt, charsetAndStatus, reserved = 13, 3, 7
	_, body, _ := cutPacket((*[]byte)(&greeting))
	body.string() // It is the version.
	body.take(idAndSalt)
	capabilities := body.unsigned(2)
	body.take(charsetAndStatus)
	capabilities |= body.unsigned(2) << 16
	body.take(reserved)
	capabilities |= body.unsigned(4) << 32
	return &mysqlDecoder{session: s, capabilities: capabilities, prepared: map[uint32]*mysqlPrepared{}}
}

func (d *mysqlDecoder) has(capabilities uint64) bool { return d.capabilities&capabilities != 0 }

func (d *mysqlDecoder) request(data []byte, at time.Duration) {
	if d.stage == unreadable {
		return
	}
	d.requests = append(d.requests, data...)
	for d.stage != unreadable {
		sequence, body, ok := cutPacket(&d.requests)
		switch {
		case !ok:
			d.beginNext()
			return
		case d.stage == beforeLogin:
			d.logIn(body, at)
		case d.stage == sendingFile && len(body) == 0:
			d.stage = sendingCommands
		case d.stage == sendingCommands && sequence == 0: // Other packets continue a login.
			code := body.byte()
			d.pending = append(d.pending, &mysqlCommand{code: code, body: body, at: at})
		}
	}
}

// logIn takes the client's response to the greeting.
func (d *mysqlDecoder) logIn(body payload, at time.Duration) {
	const limitsAndReserved = 24
	own := body.unsigned(4)
	body.take(limitsAndReserved)
	if own&capLongPassword == 0 {
		own |= body.unsigned(4) << 32
	}
	d.capabilities &= own
	switch {
	case own&capTLS != 0:
		d.giveUp("TLS", at)
	case d.has(capCompress | capZstd):
		d.giveUp("compression", at)
	case !d.has(capProtocol41):
		d.giveUp("an unknown protocol", at)
	default:
		d.stage, d.pending = sendingCommands, []*mysqlCommand{{code: comChangeUser, at: at}}
	}
}

// giveUp logs why the statements of the connection cannot be read.
func (d *mysqlDecoder) giveUp(cause string, at time.Duration) {
	text := "(a connection with " + cause + ")"
	d.add(&Statement{Text: text, Result: "its statements are not shown", At: at, Done: at})
	d.stage = unreadable
}

// beginNext turns to the command on which the server works now. It may never end.
func (d *mysqlDecoder) beginNext() {
	for len(d.pending) > 0 && d.pending[0].next == nil {
		if c := d.pending[0]; !d.begin(c) {
			d.pending = d.pending[1:]
		}
	}
}

// begin reads a command, and reports whether the server replies to it.
func (d *mysqlDecoder) begin(c *mysqlCommand) (hasReply bool) {
	statement := func() *mysqlPrepared {
		return cmp.Or(d.prepared[uint32(c.body.unsigned(4))], &mysqlPrepared{sql: "(an unknown prepared statement)"})
	}
	switch c.code {
	case comQuery:
		d.beginResults(c, d.statementsOf(c.body))
	case comInitDB:
		d.beginResults(c, [][]token{mysqlTokens("USE "+string(c.body), nil)})
	case comExecute:
		c.prepared = statement()
		d.beginResults(c, [][]token{mysqlTokens(c.prepared.sql, c.prepared.bind(c.body, d.has(capQueryAttributes)))})
	case comBulkExecute: // It has values for many rows.
		c.prepared = statement()
		d.beginResults(c, [][]token{mysqlTokens(c.prepared.sql, nil)})
	case comPrepare:
		c.next = d.takePrepared
	case comSendLongData:
		statement().addLongData(c.body)
	case comResetStatement:
		statement().longData, c.next = nil, d.takeLast
	case comClose:
		delete(d.prepared, uint32(c.body.unsigned(4)))
	case comFetch, comFieldList:
		c.next = d.skipRows
	case comChangeUser, comResetSession:
		c.next = d.takeLogin
	case comBinlogDump, comBinlogDumpGTID: // The events of a replica are no statements.
		d.stage = unreadable
	case comQuit:
	default:
		c.next = d.takeLast
	}
	return c.next != nil
}

// statementsOf returns those of a comQuery, which are at least one.
func (d *mysqlDecoder) statementsOf(body payload) (all [][]token) {
	if d.has(capQueryAttributes) {
		count := body.count()
		body.number() // It counts the sets of attributes, and is always 1.
		(&mysqlPrepared{}).parameters(&body, count, true)
	}
	if d.has(capMultiStatements) {
		for _, q := range SplitMySQLScript(string(body), 1) {
			all = append(all, mysqlTokens(q.SQL, nil))
		}
	}
	if all == nil {
		return [][]token{mysqlTokens(string(body), nil)}
	}
	return all
}

func (d *mysqlDecoder) reply(data []byte, at time.Duration) {
	const progressReport = 0xffff // MariaDB sends it as an error.
	if d.stage == unreadable {
		return
	}
	d.replies = append(d.replies, data...)
	for d.stage != unreadable {
		_, body, ok := cutPacket(&d.replies)
		switch {
		case !ok:
			return
		case len(d.pending) == 0:
		case !body.begins(headError):
			d.pending[0].next(body, at)
		default:
			if e := body.error(); e.number != progressReport {
				d.fail(d.pending[0], e, at)
				d.endCommand()
			}
		}
	}
}

func (d *mysqlDecoder) endCommand() {
	d.pending = d.pending[1:]
	d.beginNext()
}

// takeLast takes a reply that has one packet.
func (d *mysqlDecoder) takeLast(payload, time.Duration) { d.endCommand() }

func (d *mysqlDecoder) skipRows(body payload, _ time.Duration) {
	if body.endsRows() {
		d.endCommand()
	}
}

// takeLogin waits for the end of an authentication, after which the session is like a new one.
func (d *mysqlDecoder) takeLogin(body payload, _ time.Duration) {
	if body.begins(headOK) {
		d.open, d.inTransaction, d.isolation, d.nextIsolation = nil, false, d.log.Isolation, ""
		clear(d.prepared)
		d.endCommand()
	}
}

// takePrepared takes the first packet of the reply to comPrepare. The definitions of parameters and columns follow.
func (d *mysqlDecoder) takePrepared(body payload, _ time.Duration) {
	const fillerAndWarnings = 3
	c := d.pending[0]
	body.take(1)
	id, columns, parameters := uint32(body.unsigned(4)), body.uint16(), body.uint16()
	p := &mysqlPrepared{sql: string(c.body), count: parameters}
	d.prepared[id], d.prepared[latestPrepared] = p, p
	body.take(fillerAndWarnings)
	if d.has(capOptionalColumns) && body.byte() == 0 {
		columns, parameters = 0, 0
	}
	list := func(count int, types *[]mysqlType, then func()) {
		if count == 0 {
			then()
		} else {
			d.expectColumns(c, count, types, func(outcome, time.Duration) { then() })
		}
	}
	list(parameters, new([]mysqlType), func() { list(columns, &p.columns, d.endCommand) })
}

// expectColumns reads a number of definitions, and the EOF packet that follows them unless it is deprecated. Then it
// calls a function with that packet's content.
func (d *mysqlDecoder) expectColumns(
	c *mysqlCommand, count int, types *[]mysqlType, then func(outcome, time.Duration),
) {
	if count == 0 && d.has(capDeprecateEOF) {
		then(outcome{}, 0)
		return
	}
	c.next = func(body payload, at time.Duration) {
		if count == 0 {
			then(body.outcome(), at)
			return
		}
		_, t := body.column(d.capabilities)
		*types = append(*types, t)
		d.expectColumns(c, count-1, types, then)
	}
}

// beginResults logs the first of some statements, and expects its result.
func (d *mysqlDecoder) beginResults(c *mysqlCommand, statements [][]token) {
	c.statements, c.next, c.rows = statements, d.takeResult, nil
	c.statement = d.addStatement(statements[0], c.at)
}

// takeResult takes the first packet of a result.
func (d *mysqlDecoder) takeResult(body payload, at time.Duration) {
	c := d.pending[0]
	switch {
	case body.begins(headOK):
		d.endResult(c, body.outcome(), false, at)
		return
	case body.begins(headLocalFile):
		d.stage = sendingFile
		return
	}
	count := body.count()
	c.columns = nil
	if d.has(capOptionalColumns|capCachedColumns) && body.byte() == 0 { // The client has the definitions already.
		count = 0
		if c.prepared != nil {
			c.columns = c.prepared.columns
		}
	}
	d.expectColumns(c, count, &c.columns, func(o outcome, at time.Duration) {
		c.next = d.takeRow
		if c.prepared != nil {
			c.prepared.columns = c.columns
		}
		if o.status&statusCursor != 0 {
			d.endResult(c, o, true, at)
		}
	})
}

func (d *mysqlDecoder) takeRow(body payload, at time.Duration) {
	c := d.pending[0]
	if body.endsRows() {
		d.endResult(c, body.outcome(), true, at)
		return
	}
	c.statement.rows++
	if len(c.rows) < maxRows {
		c.rows = append(c.rows, mysqlRow(body, c.columns, c.prepared != nil))
	}
}

// endResult turns to the next result of a command, or to the next command.
func (d *mysqlDecoder) endResult(c *mysqlCommand, o outcome, hasRows bool, at time.Duration) {
	text, more := statementText(c.statements[0]), o.status&statusMoreResults != 0
	if more && (len(c.statements) == 1 || hasRows && text.at(0).name() == "call") { // The statement has more results.
		c.next = d.takeResult
		return
	}
	c.statement.Done = at
	c.statement.setMySQLResult(text.at(0).name(), c.rows, o, hasRows)
	d.noteSuccess(c.statement, text, o.status)
	if more {
		d.beginResults(c, c.statements[1:])
	} else {
		d.endCommand()
	}
}

// fail ends the statement of a command with an error. The server skips its further statements.
func (d *mysqlDecoder) fail(c *mysqlCommand, e mysqlError, at time.Duration) {
	if c.code == comPrepare {
		delete(d.prepared, latestPrepared)
		c.statement = d.addStatement(mysqlTokens(string(c.body), nil), c.at)
	}
	if s := c.statement; s != nil {
		s.Done, s.Failed, s.Result = at, true, printable(e.String())
		d.noteFailure(e)
	}
}
