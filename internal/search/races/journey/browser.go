package journey

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// A service may lock a session for a whole request, as PHP does. Requests with the same cookie then never overlap, but
// the requests of a user with two devices do. So a group that needs cookies gets a variant, here called its twin, whose
// second request comes from a second browser. That browser has its own cookies, and repeats the steps that it needs.

// browserSuffix ends the ID of a step that the second browser sends.
const browserSuffix = ":browser"

// InSecondBrowser reports whether the step is sent with the cookies and the tokens of the second browser.
func (s Step) InSecondBrowser() bool { return strings.HasSuffix(s.ID, browserSuffix) }

// HasTwoBrowsers reports whether the group is the twin of another group. Only a twin has a Login: the steps that the
// second browser sends first, to prepare its session.
func (g Group) HasTwoBrowsers() bool { return len(g.Login) > 0 }

// IsTwinOf reports whether the group sends the first two requests of another group from two browsers. A group that
// repeats a single step under faults (Retries) has no twin.
func (g Group) IsTwinOf(other Group) bool {
	return !other.Retries() &&
		slices.Equal(g.Steps, []string{other.Steps[0], strings.TrimSuffix(other.Steps[1], freshSuffix) + browserSuffix})
}

// inOneBrowser returns the group of which this group is the twin.
func (g Group) inOneBrowser() Group {
	g.Steps, g.Login = slices.Clone(g.Steps), nil
	for i, id := range g.Steps {
		g.Steps[i] = strings.TrimSuffix(id, browserSuffix)
	}
	return g
}

// AreTwinKeys reports whether two keys name the same finding, once in a group and once in its twin.
func AreTwinKeys(a, b string) bool {
	parse := func(key string) (g Group, finding string) {
		name, finding, _ := strings.Cut(key, ": ")
		return Group{Steps: strings.Split(name, ",")}, finding
	}
	x, inX := parse(a)
	y, inY := parse(b)
	return inX == inY && (x.IsTwinOf(y) || y.IsTwinOf(x))
}

// A depth says which steps the second browser repeats. Each depth includes the steps of the lower depths.
type depth int

const (
	onlyLogin    depth = iota // the logins, and the steps that give cookies and tokens without creating anything
	withSession               // the steps after the login that write nothing, and so may fill a cart in the session
	withWrites                // the steps after the login that write what the request reads
	beyondDepths              // The request does not work from a second browser.
)

// Twins returns a twin for each group of the plan whose second request has a cookie. For the selected twins, it finds
// out which steps the second browser must repeat. For that it calls works, which reports whether the requests of a twin
// succeed after its Login. The twins for which no steps suffice are returned as failed.
func (p Plan) Twins(selected Selector, works func(Group) bool) (twins, failed []Group) {
	var names []string
	for _, g := range p.Groups {
		// Skip a group whose second step is a copy with newly generated values: a twin generates its own values anyway.
		if g.Retries() || strings.HasSuffix(g.Steps[1], freshSuffix) {
			continue
		}
		if twin := p.twinOf(g, onlyLogin); twin.HasTwoBrowsers() {
			twins, names = append(twins, twin), append(names, twin.Name())
		}
	}
	all, isSelected, depths := twins, selected(names), map[string]depth{}
	twins = nil
	for _, twin := range all {
		step := p.journey.index(twin.Steps[1])
		if !p.footprints[step].writes { // Only a step that writes shows whether it has worked.
			step = p.journey.index(twin.Steps[0])
		}
		handler := p.footprints[step].handler
		if _, known := depths[handler]; !known && isSelected[twin.Name()] {
			depths[handler] = p.depthOf(step, works)
		}
		switch d := depths[handler]; {
		case d == onlyLogin, !isSelected[twin.Name()]:
			twins = append(twins, twin)
		case d == beyondDepths:
			failed = append(failed, twin)
		default:
			twins = append(twins, p.twinOf(twin.inOneBrowser(), d))
		}
	}
	return twins, failed
}

// depthOf returns the lowest depth at which a step works from two browsers.
func (p Plan) depthOf(step int, works func(Group) bool) depth {
	// copies is a group that sends the step twice.
	copies := p.journey.group(candidate{first: step, second: step}, p.footprints, p.episodes, 2)
	var tried []string
	for d := range beyondDepths {
		twin := p.twinOf(copies, d)
		if !twin.HasTwoBrowsers() || !slices.Equal(twin.Login, tried) && works(twin) {
			return d
		}
		tried = twin.Login
	}
	return beyondDepths
}

// HasLogin reports whether a step of the journey is recognized as a login.
func (j Journey) HasLogin() bool { return slices.ContainsFunc(j.Steps, Step.mayLogIn) }

var loginWord = regexp.MustCompile(`(?i)(\b|_)((log|sign)[-_ ]?in|authenticate)(\b|_)`)

// mayLogIn is like IsLogin, but also looks at the name of the step and at its query.
func (s Step) mayLogIn() bool {
	return !s.isSafe() && !s.ExpectsRefusal() && (s.IsLogin() || loginWord.MatchString(s.Name+" "+s.Path()))
}

// twinOf returns a group with its second request from a second browser. It has no Login if that request needs no
// cookie. A step's footprint says what it reads and writes, and whose values it uses. A step with hidesWrite writes
// although no statement shows it.
func (p Plan) twinOf(g Group, d depth) Group {
	j, all := p.journey, p.footprints
	j.After = nil
	script, _ := Journeys{j}.Script(g) // The group was planned for this journey.
	sent := make([]bool, len(all))
	for _, step := range script.Preparation() {
		if step.ID == withoutSuffix(step.ID) {
			sent[p.positions[step.ID]] = true
		}
	}
	first, second := j.index(g.Steps[0]), j.index(g.Steps[1])
	g.Steps = []string{g.Steps[0], g.Steps[1] + browserSuffix}
	if slices.ContainsFunc(script.Steps[1].Request.Headers, isAuthorization) {
		return g
	}
	repeats, login := p.loginSteps(sent, second)
	for i := login + 1; login >= 0 && d > onlyLogin && i < second; i++ {
		isPossible := sent[i] || i >= first
		for used := range all[i].uses {
			isPossible = isPossible && (sent[used] || repeats[used])
		}
		mayHelp := !all[i].writes || d == withWrites && (all[i].hidesWrite || all[second].readsWritesOf(all[i]))
		repeats[i] = repeats[i] || isPossible && mayHelp && !j.Steps[i].ExpectsRefusal()
	}
	for i, step := range j.Steps {
		if repeats[i] {
			g.Login = append(g.Login, step.ID+browserSuffix)
		}
	}
	return g
}

// loginSteps marks the steps of the depth onlyLogin among the steps that were sent before a group. login is the
// position of the last login or, if there is none, of the first marked step. It is -1 if the second request needs no
// cookie.
func (p Plan) loginSteps(sent []bool, second int) (repeats []bool, login int) {
	all := p.footprints
	repeats, login = make([]bool, len(all)), -1
	hasCookie := false
	for i, f := range all {
		hasCookie = hasCookie || sent[i] && f.newCookie
		if sent[i] && f.logsIn {
			login = i
		}
	}
	if !hasCookie {
		return repeats, -1
	}
	used := maps.Clone(all[second].uses)
	for i, step := range slices.Backward(p.journey.Steps) {
		switch {
		case !sent[i]:
		case login < 0 && !step.isSafe(): // Any such step may be the login.
			repeats[i] = all[i].newCookie || !all[i].writes && !step.ExpectsRefusal()
		default:
			repeats[i] = all[i].logsIn || used[i] && (step.isSafe() || !all[i].writes)
		}
		if repeats[i] {
			maps.Copy(used, all[i].uses)
		}
	}
	if login < 0 {
		login = slices.Index(repeats, true)
	}
	return repeats, login
}
