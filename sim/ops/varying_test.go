package ops

import (
	"crypto/rand"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
)

// sessions is a type under test whose results vary even in sequential runs: it returns random tokens, and lists them in
// the order of a map.
type sessions struct {
	mu     sync.Mutex
	tokens map[string]bool
	logins lostUpdate // a counter with a bug: concurrent calls lose updates
}

func newSessions() *sessions { return &sessions{tokens: map[string]bool{}} }

func (s *sessions) Login() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	token := rand.Text()
	s.tokens[token] = true
	return token
}

func (s *sessions) Tokens() (all []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for token := range s.tokens {
		all = append(all, token)
	}
	return all
}

func (s *sessions) CountedLogin() (string, int) { return s.Login(), s.logins.Add(1) }

func (s *sessions) Logins() int { return s.logins.Add(0) }

func TestResultsThatVaryAreNotCompared(t *testing.T) {
	c := newChecker(t, newSessions, []any{(*sessions).Login, (*sessions).Tokens})
	require.NoError(t, c.validate("", 0))
	// Each text is a program: the calls that a test makes. Commas separate sequential calls, and semicolons separate
	// goroutines. "before:" and "after:" mark the calls before and after the concurrent part.
	for _, text := range []string{"Login;Tokens", "before:Login,Login,Login;Tokens;Login;after:Tokens", "4@Login"} {
		found, done := c.runPrograms(program.Work{Programs: []string{text}, Runs: 20})
		require.Nil(t, found, text)
		require.Equal(t, 20, done.Runs, text)
	}
}

// Tokens varies, but the result of Logins does not, so the lost update is still found.
func TestOtherResultsBesideThoseThatVaryAreCompared(t *testing.T) {
	need.Long(t)
	found, _ := findBug(t, newSessions, Named("Login", func(s *sessions) { s.CountedLogin() }), (*sessions).Tokens,
		End((*sessions).Logins))
	require.Equal(t, program.WrongResult, found.Kind)
	require.Contains(t, found.Text, "Logins() = 1\n")
}

func TestACheckThatRunsNoProgramFails(t *testing.T) {
	c := newChecker(t, newSessions, nil)
	require.Contains(t, c.failure(nil, progress{Programs: 7}, nil), "ops.Check: no program was run: each waits")
	done := progress{Programs: 7, Runs: 2, runs: account.OfSetAside(account.Inconclusive, 1)}
	require.Contains(t, c.failure(nil, done, nil), "nothing was checked")
	done.runs = done.runs.Plus(account.Account{Started: 1, Passed: 1})
	require.Empty(t, c.failure(nil, done, nil))
	c.underScheduler = true
	require.Empty(t, c.failure(nil, progress{}, nil))
}

// Sample returns true only once, in the concurrent run. That looks like a wrong result, until one of the further
// sequential runs of judgeAndCount returns true, too.
func TestARareResultIsNoFinding(t *testing.T) {
	for _, text := range []string{"Sample", "Sample;Sample"} {
		var untilRare atomic.Int64
		c := newChecker(t, newSessions, []any{Named("Sample", func(*sessions) bool { return untilRare.Add(-1) == 0 })})
		require.NoError(t, c.validate("", 0))
		p, err := program.Parse(text)
		require.NoError(t, err)
		s, ok := c.specificationOf(p)
		require.True(t, ok)
		untilRare.Store(1)
		o := c.runConcurrently(p)
		require.Equal(t, program.WrongResult, s.judge(o), "the usual sequential runs miss it")
		untilRare.Store(5)
		require.Empty(t, s.judgeAndCount(o))
	}
}

// Get only returns nil, so Put never gets an argument and cannot be called. The report must name Put as not checked.
func TestAnOperationWithoutItsArgumentIsNamed(t *testing.T) {
	c := newChecker(t, newSessions, []any{
		Named("Get", func(*sessions) *lostUpdate { return nil }), Named("Put", func(*sessions, *lostUpdate) {}),
	})
	require.NoError(t, c.validate("", 0))
	_, done := c.runPrograms(program.Work{Programs: []string{"Get,Put;Get"}, Runs: minRuns})
	require.Regexp(t, `^not checked: Put, which has returned in no run \(`, done.Called.gaps().Lines()[0])
}
