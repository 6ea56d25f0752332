package journey

import (
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/load"
)

// This file handles journeys that were recorded from test suites. Each test creates a resource, uses it in one way, and
// deletes it. So most steps do not matter to later steps, and different operations never use the same resource.

// An episode, in this package, is the range of steps from the creation of a resource to its deletion, if no later step
// needs any of them.
type episode struct{ first, last int }

func (e episode) has(step int) bool { return e.first <= step && step <= e.last }

var lastPlaceholder = regexp.MustCompile(`\$\{([^}|]*)[^}]*\}/?$`)

// episodes returns the episodes of the journey that are not nested in another episode. all has the footprint of each
// step: what it touches, and whose values it uses.
func (j Journey) episodes(all []footprint) (found []episode) {
	for last := len(j.Steps) - 1; last > 0; last-- {
		name := lastPlaceholder.FindStringSubmatch(j.Steps[last].withoutQuery())
		if name == nil || j.Steps[last].Request.Method != "DELETE" {
			continue
		}
		// provider returns the earlier step that provides the placeholder's value, which here is the creation, or -1.
		e := episode{j.provider(last, name[1]), last}
		isNeeded := slices.ContainsFunc(all[last+1:], func(later footprint) bool {
			for used := range later.uses {
				if e.has(used) {
					return true
				}
			}
			return false
		})
		if e.first >= 0 && !isNeeded {
			found, last = append(found, e), e.first
		}
	}
	slices.Reverse(found)
	return found
}

// endsBetween reports whether a step belongs to an episode that is over before a later step.
func endsBetween(episodes []episode, step, later int) bool {
	return slices.ContainsFunc(episodes, func(e episode) bool { return e.has(step) && e.last < later })
}

func isInEpisode(episodes []episode, step int) bool {
	return slices.ContainsFunc(episodes, func(e episode) bool { return e.has(step) })
}

// createsUser reports whether step begins an episode that includes the step later, and later has other credentials.
// These are probably the credentials of a user that step has created, although no placeholder says so.
func (j Journey) createsUser(episodes []episode, step, later int) bool {
	credentials := func(step int) []load.Header {
		return slices.DeleteFunc(slices.Clone(j.Steps[step].Request.Headers), func(h load.Header) bool {
			return !isPersonal(h)
		})
	}
	return slices.ContainsFunc(episodes, func(e episode) bool { return e.first == step && e.has(later) }) &&
		!slices.Equal(credentials(step), credentials(later))
}

// isPersonal reports whether a header may identify the user.
func isPersonal(h load.Header) bool { return strings.Contains(h.Value, "${") || isAuthorization(h) }

func isAuthorization(h load.Header) bool { return strings.EqualFold(h.Name, "Authorization") }

// aimedAt returns a copy of the step that uses the resource and the credentials of another step. ok is false unless
// their paths begin alike up to a placeholder, as /feeds/${a}/refresh and /feeds/${b} do.
func (s Step) aimedAt(other Step) (_ Step, ok bool) {
	own, others := strings.Split(s.withoutQuery(), "/"), strings.Split(other.withoutQuery(), "/")
	for i := range min(len(own), len(others)) {
		if strings.HasPrefix(own[i], "${") && strings.HasPrefix(others[i], "${") {
			own[i], ok = others[i], true
		} else if own[i] != others[i] {
			break
		}
	}
	query := strings.TrimPrefix(s.Path(), s.withoutQuery())
	s.Request.URL = urlOrigin.FindString(s.Request.URL) + strings.Join(own, "/") + query
	s.Request.Headers = slices.DeleteFunc(slices.Clone(s.Request.Headers), isPersonal)
	for _, h := range other.Request.Headers {
		if isPersonal(h) {
			s.Request.Headers = append(s.Request.Headers, h)
		}
	}
	return s, ok
}

// mayRedirect reports whether the second step can be redirected to the resource of the first step (see aimedAt), and
// then needs no step between them.
func (j Journey) mayRedirect(first, second int) bool {
	aimed, ok := j.Steps[second].aimedAt(j.Steps[first])
	own := j.Steps[first].Request
	isCopy := aimed.Request.Method == own.Method && aimed.Request.URL == own.URL &&
		slices.Equal(aimed.Request.Body, own.Body)
	return ok && !isCopy && !slices.ContainsFunc(aimed.Request.IterationPlaceholders(), func(name string) bool {
		return j.provider(first, name) < 0 && j.provider(second, name) >= 0
	})
}

// ofAnyRows returns the footprint without the values in its SQL statements, so that it stands for any rows of its
// tables.
func (a footprint) ofAnyRows() footprint {
	a.statements = slices.Clone(a.statements)
	for i := range a.statements {
		a.statements[i].Values = nil
	}
	return a
}
