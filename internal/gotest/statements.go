package gotest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/windtunnel/windtunnel/internal/dbwire"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// Statements is what the databases of a cluster were asked, as far as it matters for a failure.
type Statements struct {
	Anomaly dbwire.AnomalyKind `json:"anomaly,omitempty"` // that some of them seem to form
	Shown   []Statement        `json:"shown"`             // by time
	Total   int                `json:"total"`
}

// Statement is an SQL statement or a Redis command.
type Statement struct {
	At     time.Duration `json:"at"`     // virtual time at which it has reached the server
	Client string        `json:"client"` // the node; with the number of its connection if several are shown
	Server string        `json:"server"`
	Text   string        `json:"text"`
	Result string        `json:"result,omitempty"` // empty: the server has not replied
	Waited time.Duration `json:"waited,omitempty"` // for a lock, say
	Lost   bool          `json:"lost,omitempty"`   // the reply has not reached the client
	Place                // of its text, if the module has that once
}

// statements selects those of a described run that has failed. It is nil if there are none.
func (t Test) statements(r overlay.Result, f *explore.Failure) *Statements {
	d := deliveriesOf(r.Trace)
	all := transactionsBefore(f.At, r.Guests, d)
	if len(all) == 0 {
		return nil
	}
	selected := selectTransactions(all, f.Message, disruptionsOf(r))
	result := &Statements{Anomaly: selected.Kind}
	for _, tx := range all {
		result.Total += len(tx.Statements)
	}
	all = slices.DeleteFunc(all, func(tx *dbwire.Transaction) bool {
		return !slices.Contains(selected.Transactions, tx)
	})
	clients, literals := clientNames(all), t.Package.findSQL(all)
	for _, tx := range all {
		for _, s := range tx.Statements {
			result.Shown = append(result.Shown, Statement{
				At: s.At, Client: clients[tx], Server: tx.Server, Text: s.Text, Result: s.Result,
				Waited: max(s.Done-s.At, 0), Lost: tx.ReplyLost && s == tx.Last(),
				Place: literals[s.SQL],
			})
		}
	}
	slices.SortStableFunc(result.Shown, func(a, b Statement) int { return cmp.Compare(a.At, b.At) })
	result.Shown = result.Shown[max(0, len(result.Shown)-2*maxStatements):] // a single transaction may be long
	return result
}

func disruptionsOf(r overlay.Result) (hits []disruption) {
	for _, fault := range r.Faults {
		if fault.Effects > 0 {
			hits = append(hits, disruption{fault.Node, fault.At})
		}
	}
	for _, delay := range r.Delays {
		if len(r.Delays) <= maxHeld && delay.Point != 0 {
			hits = append(hits, disruption{cmp.Or(delay.Node, testNode), delay.At})
		}
	}
	return hits
}

// clientNames numbers the connections of the clients that have several to one server.
func clientNames(all []*dbwire.Transaction) map[*dbwire.Transaction]string {
	conns, names := map[[2]string][]uint64{}, map[*dbwire.Transaction]string{}
	for _, tx := range all {
		if pair := [2]string{tx.Client, tx.Server}; !slices.Contains(conns[pair], tx.Conn) {
			conns[pair] = append(conns[pair], tx.Conn)
		}
	}
	for _, tx := range all {
		names[tx] = tx.Client
		if own := conns[[2]string{tx.Client, tx.Server}]; len(own) > 1 {
			names[tx] += fmt.Sprint("#", 1+slices.Index(own, tx.Conn))
		}
	}
	return names
}

// statementEvents returns all statements of a described run as events of their servers.
func statementEvents(r overlay.Result) (events []trace.Event) {
	d := deliveriesOf(r.Trace)
	for _, g := range r.Guests {
		for _, tx := range transactionsOf(g, d) {
			for _, s := range tx.Statements {
				text := fmt.Sprintf("%s: %s → %s", tx.Client, shorten(s.Text, maxStatementWidth),
					cmp.Or(shorten(s.Result, maxResultWidth), "no reply"))
				events = append(events, trace.Event{At: max(s.At, s.Done), Lane: g.Node, Kind: trace.Note, Text: text})
			}
		}
	}
	return events
}

// The widths of a report's columns, in characters. Its JSON has the whole texts.
const (
	maxStatementWidth = 140
	maxResultWidth    = 80
)

// shorten leaves out the middle of a long text: a statement ends with its conditions, a script with its arguments.
func shorten(text string, width int) string {
	runes := []rune(text)
	if len(runes) <= width {
		return text
	}
	return string(runes[:width/2]) + "…" + string(runes[len(runes)-width/2+1:])
}

// statements lists what the databases were asked.
func (f Finding) statements(b *strings.Builder) {
	all := f.Statements
	if all == nil {
		return
	}
	if all.Anomaly != "" {
		fmt.Fprintf(b, "anomaly: %s: %s\n", all.Anomaly, all.Anomaly.Explanation())
	}
	fmt.Fprintf(b, "what its databases were asked (%d of %d statements):\n", len(all.Shown), all.Total)
	var rows strings.Builder
	table := tabwriter.NewWriter(&rows, 0, 0, 2, ' ', tabwriter.DiscardEmptyColumns)
	for _, s := range all.Shown {
		result, place := cmp.Or(shorten(s.Result, maxResultWidth), "no reply"), ""
		if strings.EqualFold(strings.Fields(s.Text + " ;")[0], result) { // as for BEGIN
			result = ""
		}
		if s.Waited > 0 {
			result = fmt.Sprintf("waits %v: %s", s.Waited.Round(time.Microsecond), cmp.Or(result, s.Result))
		}
		if s.Lost {
			result = strings.TrimSpace(result + " (the reply is lost)")
		}
		if s.File != "" {
			place = s.Place.String()
		}
		fmt.Fprintf(table, "%.4fs\v%s → %s\v%s\v%s\v%s\n", s.At.Seconds(), s.Client, s.Server, place,
			shorten(s.Text, maxStatementWidth), result)
	}
	table.Flush()
	for row := range strings.Lines(rows.String()) {
		fmt.Fprintf(b, "  %s\n", strings.TrimRight(row, " \n"))
	}
}
