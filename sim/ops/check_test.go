package ops

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// Check runs its programs (generated concurrent calls of a type's methods) in a child process. That process must fail
// its test. After a success, a TestMain that checks for leaks would spend many seconds on the goroutines that all the
// runs have left.
func TestChildProcessThatRunsProgramsEndsAsFailed(t *testing.T) {
	const variable = "OPS_TEST_FAILED"
	if failed := os.Getenv(variable); failed != "" { // a process that Check has started
		t.Cleanup(func() {
			if t.Failed() {
				_ = os.WriteFile(failed, nil, 0o600)
			}
		})
	} else {
		t.Setenv(variable, filepath.Join(t.TempDir(), "failed"))
	}
	Check(t, func() *correct { return &correct{} }, (*correct).Add)
	require.FileExists(t, os.Getenv(variable))
}

// maxSearches is how often a search is repeated: on a busy machine, a single search runs few programs.
const maxSearches = 30

// findBug returns what Check would report. The bugs in these tests show whenever calls overlap, so each simpler program
// needs only its first runs. The total time is generous, so that shrinking completes even on a busy machine.
func findBug(t *testing.T, construct any, operations ...any) (program.Finding, string) {
	t.Helper()
	c := newChecker(t, construct, operations)
	c.reduction = reduction{total: 5 * time.Minute, minTry: 1, maxTry: 1}
	require.NoError(t, c.validate("", 0))
	for range maxSearches {
		found, _, err := c.search(t.Context())
		require.NoError(t, err)
		if found != nil {
			return *found, c.failure(found, progress{}, nil)
		}
	}
	t.Fatal("no finding")
	return program.Finding{}, ""
}

func TestLostUpdateIsFound(t *testing.T) {
	found, text := findBug(t, func() *lostUpdate { return &lostUpdate{} }, (*lostUpdate).Add)
	require.Equal(t, program.WrongResult, found.Kind)
	require.Equal(t, "Add;Add", found.Program)
	require.Equal(t, `the results are those of no sequential order
goroutine 1: Add(1) = 1
goroutine 2: Add(1) = 1
no sequential order gives this; one gives Add(1) = 2
repeat it: go test -run '^TestLostUpdateIsFound$/Add;Add'
`, text)
}

func TestDoubleCloseIsFound(t *testing.T) {
	found, text := findBug(t, func() *doubleClose { return &doubleClose{done: make(chan struct{})} },
		(*doubleClose).Close)
	require.Equal(t, program.Panics, found.Kind)
	require.Contains(t, text, "Close() panics: close of closed channel\n")
	require.Equal(t, []string{"close of closed channel"}, found.Causes)
	requireShort(t, found.Program, "Close", "Close")
}

func TestCrashOfAnotherGoroutineIsFound(t *testing.T) {
	found, text := findBug(t, func() *sendAfterClose { return &sendAfterClose{out: make(chan int, 9)} },
		(*sendAfterClose).Put, (*sendAfterClose).Close)
	require.Equal(t, program.Crash, found.Kind)
	require.Contains(t, text, "panic: send on closed channel\n")
	require.Contains(t, text, "sendAfterClose).Put.func1()")
	require.Contains(t, text, "synctest bubble", "the report must show the crash in virtual time, which always repeats")
	requireShort(t, found.Program, "Put", "Close")
}

// requireShort requires that a shrunk program consists of the given calls, and at most one more. The result of
// shrinking varies, because the real scheduler decides in which order goroutines run.
func requireShort(t *testing.T, program string, calls ...string) {
	t.Helper()
	left := strings.FieldsFunc(program, func(r rune) bool { return r == ',' || r == ';' })
	for i, call := range left { // such as after:Put.0.2
		call = call[strings.Index(call, ":")+1:]
		left[i], _, _ = strings.Cut(call, ".")
	}
	require.LessOrEqual(t, len(left), len(calls)+1, program)
	for _, call := range calls {
		i := slices.Index(left, call)
		require.GreaterOrEqual(t, i, 0, program)
		left = slices.Delete(left, i, i+1)
	}
}

func TestLeakIsFound(t *testing.T) {
	found, text := findBug(t, func() *leakOnTimeout { return &leakOnTimeout{} },
		(*leakOnTimeout).Do, Last((*leakOnTimeout).Close))
	require.Equal(t, program.Leak, found.Kind)
	require.Contains(t, text, " more goroutines are left than after any sequential order\n")
}

// Virtual time does not pass while a goroutine waits for a lock, so a goroutine that sleeps while it holds the lock
// never wakes.
func TestSleepWithALockIsNoDeadlock(t *testing.T) {
	need.Long(t)
	var mu sync.Mutex
	Check(t, func() *correct { return &correct{} }, Named("Slow", func(*correct) {
		mu.Lock()
		defer mu.Unlock()
		time.Sleep(time.Millisecond)
	}))
}

// correct is a counter and a pool whose Get waits.
type correct struct {
	mu     sync.Mutex
	n      int
	tokens chan int
}

func (c *correct) Add(n int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.n += n
	return c.n
}

func (c *correct) Get() int { return <-c.tokens }

func (c *correct) Put() bool {
	select {
	case c.tokens <- 1:
		return true
	default:
		return false
	}
}

// signalled is a semaphore whose Get waits on a sync.Cond.
type signalled struct {
	c *sync.Cond
	n int
}

func (s *signalled) Put() {
	s.c.L.Lock()
	defer s.c.L.Unlock()
	s.n++
	s.c.Signal()
}

func (s *signalled) Get() int {
	s.c.L.Lock()
	defer s.c.L.Unlock()
	for s.n == 0 {
		s.c.Wait()
	}
	s.n--
	return s.n
}

// A call that waits is woken by a later call, and takes effect after that, so other calls may overtake it.
func TestABlockedCallMayBeOvertakenByLaterCalls(t *testing.T) {
	c := newChecker(t, func() *signalled { return &signalled{c: sync.NewCond(&sync.Mutex{})} },
		[]any{(*signalled).Put, (*signalled).Get})
	require.NoError(t, c.validate("", 0))
	// In the text of a program, ";" separates goroutines and "," separates the calls of one goroutine. The calls in
	// "before:" precede the goroutines, and the calls in "after:" follow them.
	p, err := program.Parse("before:Get;Put,Get")
	require.NoError(t, err)
	_, ok := c.specificationOf(p)
	require.False(t, ok, "the second Get may return, and the first one wait for ever")

	p, err = program.Parse("Get;Get;Put,Put")
	require.NoError(t, err)
	s, ok := c.specificationOf(p)
	require.True(t, ok)
	possible := []result{{returned, "0"}, {returned, "1"}, {State: returned}, {State: returned}}
	require.Empty(t, s.judge(outcome{results: possible, times: make([][2]int64, 4)}))
	hung := []result{{State: running}, {returned, "0"}, {State: returned}, {State: returned}}
	require.Equal(t, program.Hang, s.judge(outcome{results: hung, times: make([][2]int64, 4)}))
}

func TestACallThatPanicsWithALockIsOneFinding(t *testing.T) {
	c := newChecker(t, func() *correct { return &correct{} }, []any{(*correct).Add})
	require.NoError(t, c.validate("", 0))
	p, err := program.Parse("Add;Add;Add")
	require.NoError(t, err)
	s, ok := c.specificationOf(p)
	require.True(t, ok)
	results := []result{{returned, "1"}, {panicked, "close of closed channel"}, {State: running}}
	require.Equal(t, program.Panics, s.judge(outcome{results: results, times: make([][2]int64, 3)}))
}

// A type with goroutines of its own may respond late, so only its final state is compared. Its calls must then have the
// results of an order that real time allows.
func TestStatesAreComparedOnlyAfterAPossibleOrder(t *testing.T) {
	c := newChecker(t, func() *correct { return &correct{} }, []any{(*correct).Add, (*correct).Put})
	require.NoError(t, c.validate("", 0))
	p, err := program.Parse("Add;Put;after:Put")
	require.NoError(t, err)
	results := func(texts ...string) (all []result) {
		for _, text := range texts {
			all = append(all, result{returned, text})
		}
		return all
	}
	// The specification has the outcomes of two sequential orders. orderInsufficient says that results depend on more
	// than the order of the calls.
	s := &specification{c: c, p: p, orders: p.Orders(), orderInsufficient: true, triedMoreRuns: true,
		runs: []sequentialRun{
			{outcome{results: results("1", "new", "new")}, []int{0, 1}},
			{outcome{results: results("1", "old", "new")}, []int{1, 0}},
		}}
	found := outcome{results: results("1", "old", "old"), times: [][2]int64{{1, 3}, {2, 4}, {5, 6}}}
	require.Equal(t, program.WrongState, s.judge(found))
	found.times = [][2]int64{{1, 2}, {3, 4}, {5, 6}}
	require.Empty(t, s.judge(found), "Put began after Add had returned")
}

// pooled shares its channels among all its values, as types that use a sync.Pool do.
type pooled struct{ closed atomic.Bool }

var (
	requests = make(chan chan int)
	serving  sync.Once
)

func serve() {
	for answer := range requests {
		answer <- 1
	}
}

func (p *pooled) Request() int {
	answer := make(chan int)
	requests <- answer
	return <-answer
}

func (p *pooled) Close() {
	if !p.closed.Load() {
		time.Sleep(time.Millisecond)
		if p.closed.Swap(true) {
			panic("closed twice")
		}
	}
}

// A goroutine that was started before the test is outside the synctest bubble, so it has no virtual time.
func TestTypesWithEarlierGoroutinesRunInRealTime(t *testing.T) {
	need.Long(t)
	serving.Do(func() { go serve() })
	found, _ := findBug(t, func() *pooled { return &pooled{} }, (*pooled).Request, (*pooled).Close)
	require.Equal(t, program.Panics, found.Kind, found.Text)

	c := newChecker(t, func() *pooled { return &pooled{} }, []any{(*pooled).Request})
	require.NoError(t, c.validate("", 0))
	for range maxSearches { // on a busy machine, virtual time may pass before the other goroutine has responded
		_, total, err := c.search(t.Context())
		require.NoError(t, err)
		if strings.Contains(total.String(), "for panics and data races only") {
			return
		}
	}
	t.Error("no search has run the type in real time")
}

// bucket gets a token each second. Wait reserves a token, and returns when that token is due.
type bucket struct {
	mu    sync.Mutex
	start time.Time
	taken int
}

func (b *bucket) Available() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return int(time.Since(b.start).Seconds()) - b.taken
}

func (b *bucket) Wait() {
	b.mu.Lock()
	b.taken++
	ready := b.start.Add(time.Duration(b.taken) * time.Second)
	b.mu.Unlock()
	time.Sleep(time.Until(ready))
}

// Take waits for ever if there is no token.
func (b *bucket) Take() {
	if b.Available() <= 0 {
		select {}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.taken++
}

func TestResultsWhileACallTakesTimeAreNotCompared(t *testing.T) {
	c := newChecker(t, func() *bucket { return &bucket{start: time.Now()} }, []any{(*bucket).Wait, (*bucket).Available})
	require.NoError(t, c.validate("", 0))
	found, done := c.runPrograms(program.Work{Programs: []string{"Wait;Available"}, Runs: 100})
	require.Nil(t, found)
	require.Equal(t, 100, done.Runs)
}

// session expires. Touch takes a second.
type session struct{ start time.Time }

func (s *session) Touch()        { time.Sleep(time.Second) }
func (s *session) Expired() bool { return time.Since(s.start) > 4*time.Second }

// counter serves one call a second.
type counter struct {
	free   chan bool
	served int
}

func (c *counter) Serve() {
	c.free <- true
	time.Sleep(time.Second)
	c.served++
	<-c.free
}

func (c *counter) Served() int { return c.served }

// Calls that take time finish earlier when they are made concurrently.
func TestStatesThatDependOnTimeAreNotCompared(t *testing.T) {
	buckets := newChecker(t, func() *bucket { return &bucket{start: time.Now()} },
		[]any{(*bucket).Wait, (*bucket).Available})
	sessions := newChecker(t, func() *session { return &session{start: time.Now()} },
		[]any{(*session).Touch, (*session).Expired})
	counters := newChecker(t, func() *counter { return &counter{free: make(chan bool, 1)} },
		[]any{(*counter).Serve, (*counter).Served})
	for text, c := range map[string]*checker{
		"25@Wait;after:Available": buckets,  // 25 goroutines call Wait, and then Available is called
		"25@Serve;after:Served":   counters, // the last calls return after they have counted as hung
		"8@Touch;after:Expired":   sessions,
	} {
		require.NoError(t, c.validate("", 0))
		found, done := c.runPrograms(program.Work{Programs: []string{text}, Runs: 5})
		require.Nil(t, found, text)
		require.Equal(t, 5, done.Runs, text)
	}
}

func TestCorrectTypesPass(t *testing.T) {
	Check(t, func() *correct { return &correct{tokens: make(chan int, 2)} },
		(*correct).Add, (*correct).Get, (*correct).Put)
}

func TestMistakesInCallsOfCheckAreNamed(t *testing.T) {
	type unknown struct{ _ *int }
	construct := func() *correct { return nil }
	for problem, c := range map[string]*checker{
		"the first argument is a nil, must be a function":        newChecker(t, nil, nil),
		"the first argument is a *ops.correct, must be a functi": newChecker(t, &correct{}, nil),
		"no operations: pass methods of *ops.correct, such as (": newChecker(t, construct, nil),
		"operation 2 is a int, must be a function such as (*ops": newChecker(t, construct, []any{(*correct).Get, 1}),
		"Patience is -1s, must be positive": newChecker(t, construct,
			[]any{(*correct).Get, Patience(-time.Second)}),
		"Use has a parameter of type ops.unknown, for which the": newChecker(t, construct,
			[]any{Named("Use", func(*correct, unknown) {})}),
	} {
		require.ErrorContains(t, c.validate("", 0), problem)
	}
}

// On a busy machine, the sequential runs may take all the time that a program has.
func TestProgramsHaveConcurrentRunsHoweverShortTheirTimeIs(t *testing.T) {
	c := newChecker(t, func() *lostUpdate { return &lostUpdate{} }, []any{(*lostUpdate).Add})
	require.NoError(t, c.validate("", 0))
	// Each is the time for one program, here 1 ns.
	found, _ := c.runPrograms(program.Work{Programs: []string{"Add;Add"}, Each: 1})
	require.NotNil(t, found)
}

// A test whose calls always panic has no concurrent runs, so without this report it would pass whatever the type does.
func TestCallsThatAlwaysPanicAreNamed(t *testing.T) {
	c := newChecker(t, func() *correct { return nil }, []any{(*correct).Add})
	require.NoError(t, c.validate("", 0))
	_, done := c.runPrograms(program.Work{Count: minMisused})
	require.Zero(t, done.Runs)
	require.Contains(t, done.Misuse, " panics: runtime error: invalid memory address")
	_, done = c.runPrograms(program.Work{Count: 1})
	require.Empty(t, done.Misuse, "calls of one program may be in the wrong order")
}

// The tests that windtunnel ops writes call t.Fatal if a constructor returns an error.
func TestConstructorsMayEndTheTest(t *testing.T) {
	c := newChecker(t, func() *correct { t.Fatal("no such file"); return nil }, []any{(*correct).Add})
	require.NoError(t, c.validate("", 0))
	_, _, err := c.search(t.Context())
	require.ErrorContains(t, err, "no such file")
}

func TestArgTakesPrecedenceOverTheValueUnderTest(t *testing.T) {
	locker := func(int) sync.Locker { return &sync.Mutex{} }
	c := newChecker(t, func() *sync.RWMutex { return &sync.RWMutex{} },
		[]any{Named("With", func(*sync.RWMutex, sync.Locker) {}), Arg(locker)})
	require.NoError(t, c.validate("", 0))
	caller := &caller{run: c.newRun(program.Program{}), subject: c.construct.Call(nil)[0]}
	v, ok := caller.value(Operation{}, reflect.TypeFor[sync.Locker](), 0)
	require.True(t, ok)
	require.IsType(t, &sync.Mutex{}, v.Interface(), "the type is a Locker, too")
}

func TestARepeatedProgramThatPassesEndsInTime(t *testing.T) {
	c := newChecker(t, func() *correct { return &correct{} }, []any{(*correct).Add})
	require.NoError(t, c.validate("", 0))
	found, done := c.runPrograms(program.Work{Programs: []string{"Add;Add"}, Repeats: true, For: 50 * time.Millisecond})
	require.Nil(t, found)
	require.Positive(t, done.Runs)
}
