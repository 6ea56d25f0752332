package search

import (
	"errors"
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
)

// listTests returns the tests that the flags select. Packages without a usable test binary are reported.
func (s *Engine) listTests() ([]run.Test, error) {
	var all []run.Test
	usable := false
	for _, p := range s.packages {
		var names []string
		if p.Problem == "" {
			var err error
			names, err = s.test(p, "").List(s.ctx, s.Pattern)
			if errors.Is(err, run.ErrSkipsAll) {
				s.skip(Searchable{Package: p.Path}, err.Error())
				continue
			} else if err != nil {
				p.Problem = err.Error()
			}
		}
		if p.Problem != "" {
			s.exclude(Searchable{Package: p.Path, Reason: p.Problem})
			continue
		}
		usable = true
		for _, name := range names {
			if top, _, _ := strings.Cut(name, "/"); !gotest.Skips(s.Without, top) {
				all = append(all, s.test(p, name))
			}
		}
	}
	s.printf("%s", s.localhost.Notices())
	switch {
	case !usable:
		return nil, errors.New("none of these packages can be searched")
	case len(all) == 0 && s.Without != "":
		return nil, fmt.Errorf("no %s matches %q and not %q", s.Noun(), s.Pattern, s.Without)
	case len(all) == 0:
		return nil, fmt.Errorf("no %s matches %q", s.Noun(), s.Pattern)
	}
	return all, nil
}
