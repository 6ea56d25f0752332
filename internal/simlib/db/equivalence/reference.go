package equivalence

import (
	"slices"
	"strconv"
	"time"
)

// Reference is a serial run, with what its repetitions have shown about its fresh values: the IDs, random tokens and
// times that differ from run to run.
type Reference struct {
	run   *Run
	nodes map[rowID]*node // the rows and responses that were needed so far, each parsed into a tree of values
	// idCellsKnown says that a run with shifted sequences (see Shifted) has shown which cells hold IDs. Until then, a
	// new ID matches only the same number in another run, and is not renamed to that run's ID for the same row: an
	// unrecognized copy of a renamed ID would match by its number, although it points to another row.
	idCellsKnown bool
	// tokensUnstable says that serial runs do not agree on which tokens are equal, so they are not renamed.
	tokensUnstable bool
	unstable       []Difference        // unstable has the differences between serial runs that no fresh value explains.
	randomRows     []Difference        // the tables in which serial runs leave different rows; see learnRandomRows
	looseTimes     map[timeColumn]bool // the columns whose times differ between serial runs; see learnLooseTimes
}

// NewReference returns a reference that compares all values exactly, except times and the IDs of the starting state.
func NewReference(serial Run) *Reference {
	return &Reference{run: &serial, nodes: map[rowID]*node{}, looseTimes: map[timeColumn]bool{}}
}

// phase says whether a row is from the state before the requests of a run, or after them.
type phase int

const (
	before phase = iota
	after
)

type rowID struct {
	phase phase
	table string // empty for a response
	index int
}

// A section has the rows of one table, or one response, that have to be paired between the reference and another run.
type section struct {
	table    string
	request  int // from 1; 0 for a table
	columns  []Column
	expected []*node // the rows of the reference
	optional []bool  // for each expected row, whether the other run may lack it
	actual   []*node // the rows of the other run
}

func (r *Run) state(p phase) State {
	if p == before {
		return r.Before
	}
	return r.After
}

// sections returns what has to be compared with another run in one phase. It leaves out the rows that are equal in both
// runs, and that neither run has changed.
func (r *Reference) sections(p phase, other *Run) (all []*section) {
	for _, name := range tableNames(r.run.state(p), other.state(p)) {
		own, others := r.run.state(p).Tables[name], other.state(p).Tables[name]
		if p == before && sameRows(own.Rows, others.Rows) ||
			p == after && !r.run.changes(name) && !other.changes(name) {
			continue
		}
		var starts [][]Row
		if p == after {
			starts = [][]Row{r.run.Before.Tables[name].Rows, other.Before.Tables[name].Rows}
		}
		onlyOwn, onlyOthers := unsharedRows(own.Rows, others.Rows, starts...)
		s := &section{table: name, columns: own.Columns}
		// The reference may have waited longer, and so have lost a row that expires soon.
		soon := r.run.state(p).At.Sub(r.run.Started)
		ownKeys, otherKeys := expiringKeys(own.Rows, 0), expiringKeys(others.Rows, soon)
		for _, i := range onlyOwn {
			optional := own.Rows[i].TTL > 0
			// The rows of a Redis key expire together. Its name may differ between runs, so count the keys.
			if optional && p == after {
				key := own.Rows[i].Values[0].Text
				optional = ownKeys[key] == 1 || otherKeys[key] == 0 && len(otherKeys) < len(ownKeys)
			}
			s.expected, s.optional = append(s.expected, r.row(rowID{p, name, i})), append(s.optional, optional)
		}
		for _, i := range onlyOthers {
			if ttl := others.Rows[i].TTL; ttl == 0 || ttl > soon {
				s.actual = append(s.actual, rowNode(others.Columns, others.Rows[i]))
			}
		}
		all = append(all, s)
	}
	for i, response := range other.Responses {
		if p == after && response.comparable() && r.run.Responses[i].comparable() {
			all = append(all, &section{
				request: i + 1, expected: []*node{r.row(rowID{p, "", i})}, optional: []bool{false},
				actual: []*node{responseNode(response)},
			})
		}
	}
	return all
}

// expiringKeys counts the rows of each key that expires after more than some time.
func expiringKeys(rows []Row, after time.Duration) map[string]int {
	keys := map[string]int{}
	for _, row := range rows {
		if row.TTL > after {
			keys[row.Values[0].Text]++
		}
	}
	return keys
}

func (r *Reference) row(id rowID) *node {
	switch {
	case r.nodes[id] != nil:
	case id.table == "":
		r.nodes[id] = responseNode(r.run.Responses[id.index])
	default:
		table := r.run.state(id.phase).Tables[id.table]
		r.nodes[id] = rowNode(table.Columns, table.Rows[id.index])
		for i, cell := range r.nodes[id].children {
			_, err := strconv.ParseInt(cell.text, 10, 64)
			if name := table.Columns[i].Sequence; name != "" && err == nil {
				cell.pattern = &pattern{text: cell.text, origin: sequence, sequence: name}
			}
		}
	}
	return r.nodes[id]
}

// Repetition says how a serial run differs from the first run of its order.
type Repetition int

// The repetitions. Each has other random numbers than the first run, and Shifted and Plain begin later.
const (
	First Repetition = iota
	// Shifted is a run in which each of the database's ID sequences has jumped ahead by a different large distance,
	// just before Run.Before was read. Requests that name a new ID behave differently in it.
	Shifted
	Plain          // differs only in its random numbers and its start time
	Slow           // Each round trip takes a second.
	LessSlow       // Each round trip takes a fifth of a second.
	WithoutWaiting // like Plain, but Run.After is read without waiting for background work
)

// Learn marks the values that differ in a repetition as fresh. It reports whether another repetition is needed: a
// Shifted run has left differences that only a Plain run can explain, or a Slow run has changed how the requests end.
func (r *Reference) Learn(repeated Run, kind Repetition) (needsAnother bool) {
	l := &learner{reference: r, other: &repeated, kind: kind}
	r.idCellsKnown = r.idCellsKnown || kind == Shifted
	start, end := r.sections(before, &repeated), r.sections(after, &repeated)
	sections := slices.Concat(start, end)
	sameOutcomes := slices.EqualFunc(r.run.Responses, repeated.Responses, func(a, b Response) bool {
		return a.Outcome == b.Outcome
	})
	l.behavesAlike = sameOutcomes && !slices.ContainsFunc(sections, (*section).differsInSize)
	if kind == Slow && !l.behavesAlike {
		return true
	}
	if kind == Plain || kind == Shifted && l.behavesAlike {
		r.learnLooseTimes(&repeated)
	}
	if kind == Plain {
		r.learnRandomRows(&repeated)
	}
	if kind == Plain && !l.behavesAlike {
		r.unstable = r.Compare(repeated).Differences
		return false
	}
	for _, s := range sections {
		if !s.differsInSize() {
			l.learnUnordered(s.expected, s.actual)
		}
	}
	if kind == Shifted {
		markPredicted(end) // finds numbers that the service computes from IDs, as with max(id) + 1
	}
	if kind == Plain && r.Compare(repeated).Result == Different {
		r.tokensUnstable = true
		r.unstable = r.Compare(repeated).Differences
	}
	return kind == Shifted && (l.unexplained || !l.behavesAlike)
}

func (s *section) differsInSize() bool {
	return len(s.expected) != len(s.actual) && !slices.Contains(s.optional, true)
}
