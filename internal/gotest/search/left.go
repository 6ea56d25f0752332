package search

import "github.com/windtunnel/windtunnel/internal/base/textfmt"

// maxLeft is how many places are printed at which goroutines are left.
const maxLeft = 10

// leftBehind prints where goroutines are that tests leave behind in every run. Unless --leaks is given, nothing else
// reports them.
func (s *Engine) leftBehind(searched []Searched) {
	if s.Leaks {
		return
	}
	first, more := map[string]string{}, map[string]int{} // They have the tests of each place.
	var places []string
	for _, test := range searched {
		for _, place := range s.examined[test.Test.ScenarioName()].Left {
			place = test.Test.Package.Path + ": " + place
			if first[place] == "" {
				places = append(places, place)
				first[place] = test.Test.Name
				continue
			}
			more[place]++
		}
	}
	if len(places) == 0 {
		return
	}
	s.printf("goroutines that tests leave behind in every run; they are failures only with --leaks:\n")
	for i, place := range places {
		if i == maxLeft {
			s.printf("  and at %s; --json lists all\n", textfmt.Plural(len(places)-i, "more place"))
			return
		}
		by := first[place]
		if more[place] > 0 {
			by += " and " + textfmt.Plural(more[place], "more test")
		}
		s.printf("  %s, by %s\n", place, by)
	}
}
