// A request looks its session up, and restores it if it is gone a moment later. A logout between the look-up and
// the check, and a login between the check and the restore, leave the old token valid. Depth 3.
package bug

import (
	"sync"
	"testing"

	"example.com/hard/internal/service"
)

type sessions struct {
	mu     sync.Mutex
	tokens map[string]string
}

func (s *sessions) get(user string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tokens[user]
}

func (s *sessions) set(user, token string, onlyNew bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !onlyNew || s.tokens[user] == "" {
		s.tokens[user] = token
	}
}

func run(t *testing.T, fixed bool) {
	all, s := &sessions{tokens: map[string]string{}}, service.Start(t)
	s.Handle("login", func(user string) any { all.set(user, "old", false); return "" })
	s.Handle("use", func(user string) any {
		token := all.get(user)
		if token != "" && all.get(user) == "" {
			all.set(user, token, fixed)
		}
		return token
	})
	work := func(i int) {
		s.Call("login", i)
		s.Call("use", i)
	}
	s.Repeat(10, work)
	s.Call("login", "ann")
	service.Concurrently(func() {
		s.Call("use", 1)
		s.Call("use", "ann")
	}, func() {
		all.set("ann", "", false)
		all.set("ann", "new", false)
	})
	s.Repeat(4, work)
	if all.get("ann") != "new" {
		t.Fatal("the old token has replaced the new one")
	}
}

func TestBug(t *testing.T)   { run(t, false) }
func TestFixed(t *testing.T) { run(t, true) }
