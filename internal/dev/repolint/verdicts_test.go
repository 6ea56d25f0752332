package repolint

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Only the code that derives a verdict from an account may contain phrases that claim success, such as "no failures".
func TestOnlyVerdictsClaimASuccess(t *testing.T) {
	for words, owners := range map[string][]string{
		`(^.|: |\\n)no failures\b`:   {"internal/simlib/findings/account/"},
		`(^.|: |\\n)searched %`:      {"internal/search/gotest/search/coverage.go"},
		`(^.|: |\\n)fixed(,|\\n|.$)`: {"internal/search/recheck/result.go"},
		`\ball (%\w )?(distinct )?(orders|runs pass|tests pass)`: {
			"internal/search/recheck/result.go", "internal/search/recheck/answer.go", "internal/search/races/",
		},
	} {
		claim, isUsed := regexp.MustCompile(words), false
		for _, s := range moduleSources(t) {
			if s.test || !matchesAny([]string{"cmd/...", "internal/...", "sim/..."}, s.folder()) {
				continue
			}
			isOwner := slices.ContainsFunc(owners, func(owner string) bool { return strings.HasPrefix(s.name, owner) })
			for node := range ast.Preorder(s.syntax) {
				text, ok := node.(*ast.BasicLit)
				if !ok || text.Kind != token.STRING || !claim.MatchString(text.Value) {
					continue
				}
				isUsed = true
				if !isOwner {
					t.Errorf("%s:%d: %s claims a success: leave that to %v", s.name, s.line(text.Pos()), text.Value,
						owners)
				}
			}
		}
		if !isUsed {
			t.Errorf("no verdict has the words %s any more: update this rule", words)
		}
	}
}

// An account.Cause says why a failure does not count, and only account.Judge may accept it. Converting a Cause to an
// account.Reason would bypass that check.
func TestOnlyAccountJudgeSetsAFailureAside(t *testing.T) {
	for _, s := range moduleSources(t) {
		for node := range ast.Preorder(s.syntax) {
			if call, ok := node.(*ast.CallExpr); ok && !s.test && types.ExprString(call.Fun) == "account.Reason" {
				t.Errorf("%s:%d: give the facts of the failure to account.Judge instead", s.name, s.line(call.Pos()))
			}
		}
	}
}
