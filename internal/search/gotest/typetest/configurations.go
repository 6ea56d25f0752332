package typetest

import (
	"fmt"
	"go/scanner"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
)

const (
	maxConfigurations = 3  // configurations copied from the package's tests; they share the search time
	maxAttempts       = 12 // how many constructions from tests are type-checked
)

// candidate is a way to construct the subject, which is the type under test. A configuration is a candidate that has
// been chosen for a generated test.
type candidate struct {
	*writer
	constructor
	features []string // the names that its constructor uses, and that no candidate chosen so far uses
}

// generateTests returns a test for each of several configurations, or a single test with a Problem. The first test has
// the given name, and copies the value on which the package's tests call the most methods. Each further test takes the
// construction that adds the most options, fields and helpers not used so far.
func (s *subject) generateTests(name string) (tests []Test) {
	if len(s.methods) == 0 {
		problem := fmt.Errorf("%s has no exported methods", s.object.Name())
		return []Test{{Type: s.object.Name(), Name: name, Problem: problem}}
	}
	var chosen []candidate
	add := func(c candidate) Test {
		test := c.checkedTest(configurationName(name, len(tests)), c.constructor)
		if test.Problem == nil {
			tests, chosen = append(tests, test), append(chosen, c)
		}
		return test
	}
	left := s.candidates()
	for tried := 0; tried < maxAttempts && len(left) > 0 && len(tests) < maxConfigurations; tried++ {
		next := left[0]
		left = left[1:]
		if add(next).Problem == nil {
			left = byNovelty(left, next)
		}
	}
	// promise is the strength of the evidence that the type is meant for concurrent use. Below implied, neither the
	// type's comment, its tests nor its locking show that. Most failures would only be notes, so one test is enough.
	if len(tests) > 0 && tests[0].promise < implied {
		return tests[:1]
	}
	w := s.newWriter(!s.object.Exported() && !s.isPackage() || s.types.Name() == "main")
	c, err := w.guessedConstructor()
	if err == nil && (len(tests) == 0 || w.takesSize() && !slices.ContainsFunc(chosen, candidate.isSmall)) {
		err = add(candidate{writer: w, constructor: c}).Problem
	}
	if len(tests) == 0 {
		return []Test{{Type: s.object.Name(), Name: name, Problem: err}}
	}
	if c, ok := chosen[0].derivedConstructor(chosen[0].constructor); ok {
		add(candidate{writer: chosen[0].writer, constructor: c})
	}
	if slices.ContainsFunc(s.methods, method.needsOtherTest) {
		other := *chosen[0].writer
		other.isComplement = true // This test calls the methods that the first test leaves out.
		add(candidate{writer: &other, constructor: chosen[0].constructor})
	}
	return tests
}

// needsOtherTest reports whether a method requires two tests of its type, one that calls it and one that does not.
// There are three cases. A concurrent call that may be a misuse often fails, and hides the failures of other methods. A
// result that depends on the scheduler by design keeps all results from being compared. A method that starts a loop in
// the background cannot be combined with a direct call of that loop.
func (m method) needsOtherTest() bool {
	return m.startsLoop || m.misuseReason != "" || m.isConcurrent() && m.does(resultVaries)
}

// omits reports whether this test leaves out an operation because another test of the same type calls it. An operation
// with the role serving is a loop that runs in a goroutine of its own.
func (w *writer) omits(o operation) bool {
	if !w.isComplement {
		return o.startsLoop
	}
	return o.needsOtherTest() && !o.startsLoop ||
		o.role == serving && slices.ContainsFunc(w.methods, func(m method) bool { return m.startsLoop })
}

// isSmall reports whether the candidate's constructor has the literal 1 or 2, which is taken for a small size.
func (c candidate) isSmall() bool {
	return slices.ContainsFunc(wordsOf(c.body), func(word string) bool { return word == "1" || word == "2" })
}

// configurationName returns the name of the test of a configuration, counted from 0.
func configurationName(name string, index int) string {
	if index == 0 {
		return name
	}
	return fmt.Sprintf("%s_%d", name, index+1)
}

// offName matches the name of an option that turns something off.
var offName = regexp.MustCompile(`^(With)?(Omit|Disable|Without|No|Skip)[A-Z]`)

// candidates returns the constructions of the package's tests that can be copied.
func (s *subject) candidates() (all []candidate) {
	for _, v := range s.usage.valuesOf(s.Package, s.object) {
		w := s.newWriter(s.isInPackage(v.object.Pos()))
		if c, ok := w.learnedConstructor(v); ok {
			features := slices.DeleteFunc(wordsOf(c.body), func(word string) bool { return !s.isFeature(word) })
			all = append(all, candidate{w, c, features})
		}
	}
	for i := 1; i < len(all); i++ { // An option may turn something off, so its absence is a feature, too.
		for _, feature := range all[0].features {
			if offName.MatchString(feature) && !slices.Contains(all[i].features, feature) {
				all[i].features = append(all[i].features, "without "+feature)
			}
		}
	}
	return all
}

// interval is the identifier by which a copied constructor is seen to pass a duration, as in time.Second. Without a
// duration, the constructed value often has no background work.
const interval = "Second"

// isFeature reports whether a word of a constructor may select a behavior: it is a function or a field of the package.
func (p *Package) isFeature(word string) bool {
	if p.features == nil {
		p.features = map[string]bool{interval: true}
		for name, object := range p.info.Defs {
			if _, isFunction := object.(*types.Func); isFunction || name.IsExported() && !p.isInTest(name.Pos()) {
				p.features[name.Name] = true
			}
		}
	}
	return p.features[word]
}

// byNovelty returns the candidates that have features which chosen lacks, in descending order of their novelty.
func byNovelty(all []candidate, chosen candidate) (novel []candidate) {
	for _, c := range all {
		c.features = slices.DeleteFunc(c.features, func(f string) bool { return slices.Contains(chosen.features, f) })
		if len(c.features) > 0 {
			novel = append(novel, c)
		}
	}
	slices.SortStableFunc(novel, func(a, b candidate) int { return b.novelty() - a.novelty() })
	return novel
}

// novelty scores the features of a candidate. A feature that adds background work outweighs several options.
func (c candidate) novelty() (sum int) {
	for _, feature := range c.features {
		sum++
		if feature == interval || strings.HasPrefix(feature, "without ") {
			sum += 3
		}
	}
	return sum
}

// takesSize reports whether the first parameter of the usual constructor is an integer. The package's tests choose
// sizes that the few calls of a generated program do not fill, so a guessed small size is a further configuration.
func (w *writer) takesSize() bool {
	all := w.constructorsOf(w.object)
	if len(all) == 0 || !all[0].Exported() || len(w.arguments(all[0].Signature())) == 0 {
		return false
	}
	size, ok := all[0].Signature().Params().At(0).Type().(*types.Basic)
	return ok && size.Info()&types.IsInteger != 0
}

// wordsOf returns the names and literals of some code, each once.
func wordsOf(code string) (words []string) {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(code)), []byte(code), nil, 0)
	for {
		_, kind, word := s.Scan()
		if kind == token.EOF {
			return words
		}
		if kind.IsLiteral() && !slices.Contains(words, word) {
			words = append(words, word)
		}
	}
}
