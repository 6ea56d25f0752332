package typesearch

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/typetest"
)

// Merge implements search.Suite. It joins findings whose keys differ although they have one cause. A data race is named
// after its second access, so one missing lock gives a key for each line that the unlocked access races with. A hang
// gives a key for each configuration in which the type under test is constructed.
func (s *suite) Merge(all []explain.Finding) (kept, merged []explain.Finding) {
	if s.isStored { // The caller looks for the stored failure's key, which merging could hide.
		return all, nil
	}
	all = slices.Clone(all)
	slices.SortStableFunc(all, func(a, b explain.Finding) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(s.rank(a), s.rank(b)), cmp.Compare(b.Times, a.Times))
	})
	for _, f := range all {
		at := slices.IndexFunc(kept, func(k explain.Finding) bool { return s.explains(k, f) })
		if at < 0 || f.Known { // A known finding is never merged, because its file would be removed.
			kept = append(kept, f)
			continue
		}
		kept[at].Message = strings.TrimRight(kept[at].Message, "\n") + "\nprobably the same cause: " + f.Key
		merged = append(merged, f)
	}
	// Configurations of a type may share a failure file, which must stay if a kept finding uses it.
	merged = slices.DeleteFunc(merged, func(f explain.Finding) bool {
		return f.File != "" && slices.ContainsFunc(kept, func(k explain.Finding) bool { return k.File == f.File })
	})
	for _, f := range merged {
		if f.Plain != nil { // The finding was also written to a file as a plain Go test.
			_ = os.Remove(f.Plain.File) // A leftover file does no harm.
		}
	}
	return kept, merged
}

// rank returns a sort key that is lower for the findings that best represent other findings. Known findings come first.
// Findings with a remark, which usually says why they were not shrunk, come late, and notes come last.
func (s *suite) rank(f explain.Finding) int {
	const unshrunk, note = 3, 6
	switch suspects := len(s.suspects(f)); {
	case f.Known:
		return -1
	case f.Note != "":
		return note + suspects
	case f.Remark != "":
		return unshrunk + suspects
	default:
		return suspects
	}
}

func (s *suite) testOf(f explain.Finding) generated { return s.tests[testKey(f.Package, f.Test)] }

// suspects returns the accesses of a data race that probably lack a lock.
func (s *suite) suspects(f explain.Finding) []typetest.Access {
	test := s.testOf(f)
	if test.pkg == nil { // The test comes from a failure file, so its package was not analyzed.
		return nil
	}
	return typetest.Suspects(test.pkg.Accesses(f.Accesses))
}

// hasSuspectsOf reports whether other has suspect accesses, and all of them are also suspects of race.
func (s *suite) hasSuspectsOf(race, other explain.Finding) bool {
	own, wanted := s.suspects(race), s.suspects(other)
	return len(wanted) > 0 && !slices.ContainsFunc(wanted, func(a typetest.Access) bool {
		return !slices.ContainsFunc(own, a.Is)
	})
}

// explains reports whether a kept finding probably has the same cause as f. A note explains only notes. An accepted
// finding explains only races with the same suspect accesses, because whatever it explains does not fail the search.
func (s *suite) explains(kept, f explain.Finding) bool {
	switch {
	case kept.Package != f.Package, kept.Note != "" && f.Note == "", kept.Program == nil, f.Program == nil,
		s.testOf(kept).pkg == nil:
		return false
	case kept.Accepted != "":
		return f.Program.Kind == program.Race && s.hasSuspectsOf(kept, f)
	case kept.Note != "" && kept.Note == f.Note && kept.Kind == f.Kind && s.testOf(kept).Type == s.testOf(f).Type:
		return true
	case f.Program.Kind == program.Race:
		return slices.ContainsFunc(s.suspects(f), func(a typetest.Access) bool {
			return slices.ContainsFunc(s.suspects(kept), a.SharesCause)
		})
	}
	return s.testOf(kept).Type == s.testOf(f).Type && kept.Program.Test != f.Program.Test &&
		kept.Program.Kind == f.Program.Kind && kept.Function == f.Function
}
