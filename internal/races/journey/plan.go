package journey

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/urlroute"
	"github.com/windtunnel/windtunnel/internal/db/dbwire"
)

// Effect is what a step has done when the journey ran sequentially.
type Effect struct {
	Statements []dbwire.Statement
	Wrote      bool // Wrote says that the SQL database has been changed, whatever the statements show.
	Unseen     bool // Unseen says that the file of SQLite has changed although no statement that writes was announced.
	NewCookie  bool // NewCookie says that the response has set a new cookie, or any cookie at a login.
	// Repeatable says that the step was sent again, and Cached that it has then read less.
	Repeatable, Cached bool
}

func (e Effect) countReads() (count int) {
	for _, s := range e.Statements {
		count += min(len(s.Read), 1)
	}
	return count
}

// NoteRepetition takes the number of reads that the step has had when it was sent again.
func (e *Effect) NoteRepetition(reads int) { e.Repeatable, e.Cached = true, reads < e.countReads() }

// Plan is the groups of a journey.
type Plan struct {
	Groups      []Group // Groups has the likeliest ones first.
	Writers     int     // Writers is the number of steps that write.
	Similar     int     // Similar is the number of groups that are left out, because enough others have their routes.
	Unlikely    int     // Unlikely is the number of groups that are left out, because they seem to share no data.
	Derivations []Derivation
	// Incidental has the tables that look like sessions or logs. Wrong data in them is often harmless.
	Incidental []string

	journey    Journey
	footprints []footprint // for each step of journey
}

// maxSimilar bounds the number of groups with the same routes. A recorded test suite sends most routes many times.
const maxSimilar = 3

// maxUnrelated is the number of pairs of a journey whose statements show no common data. Their number is quadratic, and
// they take their time from likelier groups.
const maxUnrelated = 100

// A group with more than maxRepeatedSteps steps before it leaves out the finished episodes. An episode may have left
// something behind, so a short journey is repeated as it is.
const maxRepeatedSteps = 16

// The likelihoods of a race, from the highest.
const (
	readsThenWrites = iota // Each request reads what the other one writes.
	writesSameRows
	writesTwice
	oneWay // Only one request reads what the other one writes, or they share only their route.
	otherEpisode
	unrelated // The statements show no common data, but a view, a trigger or a cascade may hide some.
)

// candidate is a group by the positions of its steps.
type candidate struct {
	first, second int
	likelihood    int
	earlier       int  // earlier is the number of likelier candidates with the same routes.
	aimed         bool // See Group.
}

// Plan returns the groups for the effects of the journey's steps: each writing step against itself, and each pair that
// may write. What the statements seem to touch is an estimate, so it orders the pairs, and rules out none.
func (j Journey) Plan(effects []Effect, settings Settings) (p Plan) {
	all := j.footprints(effects)
	j.markMemory(all, effects, settings.Ignore)
	p.journey, p.footprints, p.Incidental = j, all, incidentalTables(all, effects)
	episodes := j.episodes(all)
	var candidates []candidate
	for first, a := range all {
		if a.writes {
			p.Writers++
			twice := candidate{first: first, second: first, likelihood: min(a.likelihood(a), writesTwice)}
			candidates = append(candidates, twice)
		}
		for second := first + 1; second < len(all); second++ {
			b := all[second]
			if b.uses[first] || j.createsUser(episodes, first, second) {
				continue
			}
			if !a.mayRace(b, settings.Responses) {
				if effects[first].Wrote && effects[second].Wrote { // The server has seen more than the statements show.
					p.Unlikely++
				}
				continue
			}
			c := candidate{first: first, second: second}
			switch {
			case !endsBetween(episodes, first, second):
				c.likelihood = a.likelihood(b)
			case j.mayAim(first, second):
				c.likelihood, c.aimed = a.ofAnyRows().likelihood(b), true
			case len(all) > maxRepeatedSteps && a.route != b.route && belongsTo(episodes, second):
				p.Unlikely++ // The steps belong to different tests of a suite.
				continue
			default:
				c.likelihood = max(a.likelihood(b), otherEpisode)
			}
			candidates = append(candidates, c)
		}
	}
	for _, id := range settings.Idempotent {
		if j.index(id) >= 0 {
			p.Groups = append(p.Groups, Group{Steps: []string{id}})
		}
	}
	planned := map[int]int{} // by likelihood
	for _, c := range ordered(candidates, all) {
		switch {
		case c.earlier >= maxSimilar:
			p.Similar++
		case c.likelihood == unrelated && planned[unrelated] == maxUnrelated:
			p.Unlikely++
		default:
			planned[c.likelihood]++
			g := j.group(c, all, episodes, settings.Copies)
			p.Groups = append(p.Groups, g)
			if c.first == c.second {
				p.Derivations = j.appendDerivation(p.Derivations, g, all)
			}
			if c.first == c.second && j.Steps[c.first].generatesValues() {
				g.Steps = slices.Concat(g.Steps[:1], slices.Repeat([]string{g.Steps[0] + freshSuffix}, len(g.Steps)-1))
				p.Groups = append(p.Groups, g)
			}
		}
	}
	return p
}

// ordered sorts candidates by likelihood, and moves a candidate back if an earlier candidate has the same routes.
// Unrelated pairs stay at the end.
func ordered(candidates []candidate, all []footprint) []candidate {
	slices.SortStableFunc(candidates, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.likelihood, b.likelihood), cmp.Compare(a.second-a.first, b.second-b.first))
	})
	type routes struct {
		a, b  string
		twice bool
	}
	seen := map[routes]int{}
	for i, c := range candidates {
		a, b := all[c.first].route, all[c.second].route
		key := routes{min(a, b), max(a, b), c.first == c.second}
		candidates[i].earlier = seen[key]
		seen[key]++
	}
	slices.SortStableFunc(candidates, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(max(a.likelihood, otherEpisode), max(b.likelihood, otherEpisode)),
			cmp.Compare(a.earlier, b.earlier))
	})
	return candidates
}

// group returns the Group for a candidate's two steps. Group.Needs gets the steps between them that provide values for
// the second step. It also gets steps that insert rows which the second step touches, unless these depend on the first
// step.
func (j Journey) group(c candidate, all []footprint, episodes []episode, copies int) Group {
	g := Group{Steps: []string{j.Steps[c.first].ID, j.Steps[c.second].ID}, Aimed: c.aimed}
	g.Reads = j.laterReads(c, all)
	for _, e := range episodes {
		if e.last < c.first && c.first > maxRepeatedSteps {
			g.Omits = append(g.Omits, [2]string{j.Steps[e.first].ID, j.Steps[e.last].ID})
		}
	}
	if c.first == c.second {
		g.Steps = slices.Repeat(g.Steps[:1], copies)
	}
	if c.first == c.second || c.aimed {
		return g
	}
	needed := maps.Clone(all[c.second].uses)
	for i := c.second - 1; i > c.first; i-- {
		createsRows := all[i].createsRowsOf(all[c.second])
		for later := range needed { // A login needs its account.
			createsRows = createsRows || later > i && j.Steps[later].IsLogin() && all[i].createsRowsOf(all[later])
		}
		if !all[i].uses[c.first] && !endsBetween(episodes, i, c.second) && createsRows {
			needed[i] = true
			maps.Copy(needed, all[i].uses)
		}
	}
	for i := c.first + 1; i < c.second; i++ {
		if needed[i] {
			g.Needs = append(g.Needs, j.Steps[i].ID)
		}
	}
	return g
}

// footprint is what a step touches.
type footprint struct {
	route      string
	statements []dbwire.Statement
	writes     bool
	newCookie  bool // see Effect
	// mayWrite is also set for a POST that has only read: it may write in another order, as in write skew.
	mayWrite bool
	opaque   bool         // opaque says that the step writes although no statement shows it, as in a function.
	uses     map[int]bool // uses has the steps whose values or cookies the step needs, also indirectly.
	// showsMemory says that the step only reads, and that its response may not come from the databases. fillsCache
	// says that the step reads less when it is sent again.
	showsMemory, fillsCache bool
}

// mayRace reports whether sending two steps concurrently can lead to a finding. A read-only step cannot leave wrong
// data, except in a cache.
func (a footprint) mayRace(b footprint, responses bool) bool {
	return (a.writes || b.writes) && (a.mayWrite && b.mayWrite || responses ||
		a.fillsCache && a.readsWritesOf(b) || b.fillsCache && b.readsWritesOf(a))
}

func (j Journey) footprints(effects []Effect) []footprint {
	bookkeeping := j.bookkeeping(effects)
	all := make([]footprint, len(j.Steps))
	for i, step := range j.Steps {
		f := footprint{route: step.route(), uses: map[int]bool{}, newCookie: effects[i].NewCookie}
		f.statements = slices.DeleteFunc(slices.Clone(effects[i].Statements), func(s dbwire.Statement) bool {
			return bookkeeping[Shape(s.Text)]
		})
		isSafe := step.isSafe()
		f.opaque = effects[i].Wrote && (!isSafe || effects[i].Unseen) && !slices.ContainsFunc(f.statements, isWrite)
		f.writes = f.opaque || slices.ContainsFunc(f.statements, isWrite)
		f.mayWrite = f.writes || !isSafe
		providers := map[int]bool{}
		for _, name := range step.Request.IterationPlaceholders() {
			providers[j.provider(i, name)] = true
		}
		// A step with an Authorization header does not depend on earlier cookies. For example, an administrator's
		// request that locks an account may race with the login to that account.
		needsCookies := !slices.ContainsFunc(step.Request.Headers, isAuthorization)
		for earlier := range i {
			if providers[earlier] || needsCookies && effects[earlier].NewCookie {
				f.uses[earlier] = true
				maps.Copy(f.uses, all[earlier].uses)
			}
		}
		all[i] = f
	}
	return all
}

// bookkeeping returns the shapes of the writes that most routes have, such as the update of the last login.
func (j Journey) bookkeeping(effects []Effect) map[string]bool {
	const minRoutes, minSafeRoutes = 4, 3
	// In routesOf, a route maps to true if its HTTP method is safe.
	all, routesOf := map[string]bool{}, map[string]map[string]bool{}
	for i, step := range j.Steps {
		all[step.route()] = true
		for _, s := range effects[i].Statements {
			if shape := Shape(s.Text); isWrite(s) {
				if routesOf[shape] == nil {
					routesOf[shape] = map[string]bool{}
				}
				routesOf[shape][step.route()] = step.isSafe()
			}
		}
	}
	common := map[string]bool{}
	for shape, routes := range routesOf {
		count := len(routes)
		maps.DeleteFunc(routes, func(_ string, isSafe bool) bool { return !isSafe })
		// Not every route must have the write, because the pages before a login do no bookkeeping.
		common[shape] = count >= minRoutes &&
			(4*count > 3*len(all) || 2*count > len(all) && len(routes) >= minSafeRoutes)
	}
	return common
}

// incidentalTables returns the tables that only bookkeeping writes, or that many routes write and none reads.
func incidentalTables(all []footprint, effects []Effect) (tables []string) {
	const minRoutes = 3
	isRead, routes := map[string]bool{}, map[string][]string{}
	for i, f := range all {
		for _, s := range effects[i].Statements {
			tables = append(tables, s.Written...)
		}
		for _, s := range f.statements {
			for _, table := range s.Read {
				isRead[table] = true
			}
			for _, table := range s.Written {
				routes[table] = distinct(append(routes[table], f.route))
			}
		}
	}
	return slices.DeleteFunc(distinct(tables), func(table string) bool {
		return routes[table] != nil && (isRead[table] || len(routes[table]) < minRoutes)
	})
}

func distinct(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

func isWrite(s dbwire.Statement) bool { return len(s.Written) > 0 }

// likelihood estimates how likely two steps have a race.
func (a footprint) likelihood(b footprint) int {
	switch {
	case a.readsWritesOf(b) && b.readsWritesOf(a):
		return readsThenWrites
	case a.anyPair(b, func(x, y dbwire.Statement) bool { return writesOf(x).Conflicts(writesOf(y)) }):
		return writesSameRows
	case a.readsWritesOf(b), b.readsWritesOf(a), a.opaque, b.opaque, a.route == b.route:
		return oneWay
	}
	return unrelated
}

func (a footprint) readsWritesOf(b footprint) bool {
	return a.anyPair(b, func(x, y dbwire.Statement) bool {
		read := dbwire.Access{Read: x.Read}
		if !isWrite(x) { // The constants of a statement that writes describe the written rows.
			read.Values = x.Values
		}
		return read.Conflicts(writesOf(y))
	})
}

func (a footprint) createsRowsOf(b footprint) bool {
	return a.anyPair(b, func(x, y dbwire.Statement) bool {
		verb, _, _ := strings.Cut(x.Text, " ")
		return strings.EqualFold(verb, "INSERT") && writesOf(x).Conflicts(y.Access)
	})
}

func writesOf(s dbwire.Statement) dbwire.Access {
	return dbwire.Access{Written: s.Written, Values: s.Values}
}

func (a footprint) anyPair(b footprint, holds func(x, y dbwire.Statement) bool) bool {
	return slices.ContainsFunc(a.statements, func(x dbwire.Statement) bool {
		return slices.ContainsFunc(b.statements, func(y dbwire.Statement) bool { return holds(x, y) })
	})
}

var (
	constant     = regexp.MustCompile(`'(?:[^']|'')*'|\b\d+\b`)
	pathVariable = regexp.MustCompile(`\$\{[^}]*\}|\b\d+\b`)
)

// Shape returns the text of a statement without its constants.
func Shape(statement string) string { return constant.ReplaceAllString(statement, "?") }

// route returns the method and the path of a step, without the parts that look like IDs. Words in the query count if
// they select the handler.
func (s Step) route() string {
	path := pathVariable.ReplaceAllString(s.withoutQuery(), "*")
	return strings.Join(append([]string{s.Request.Method, path}, urlroute.Selectors(s.Path())...), " ")
}

func (s Step) isSafe() bool {
	return slices.Contains([]string{"GET", "HEAD", "OPTIONS"}, s.Request.Method)
}

var loginRoute = regexp.MustCompile(`(?i)^POST .*\b((log|sign)[-_]?in|sessions?)/?$`)

// IsLogin reports whether the route of the step is named like one that begins a session.
func (s Step) IsLogin() bool { return loginRoute.MatchString(s.route()) }

// IsDeletion reports whether the method, the name, the URL or the body of the step asks to remove something.
func (s Step) IsDeletion() bool {
	text := strings.ToLower(s.String())
	return slices.ContainsFunc([]string{"delete", "remove", "destroy", "cancel", "revoke"}, func(verb string) bool {
		return strings.Contains(text, verb)
	})
}

func (s Step) withoutQuery() string {
	path, _, _ := strings.Cut(s.Path(), "?")
	return path
}
