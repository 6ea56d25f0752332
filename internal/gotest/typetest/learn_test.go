package typetest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

func TestTestsAreLearnedFromThePackage(t *testing.T) {
	found, err := Load(t.Context(), "testdata", nil, []string{"./learned"})
	require.NoError(t, err)
	require.NoError(t, found[0].Problem)
	tests := found[0].Tests()
	require.Len(t, tests, 3, "Buffer and Plain promise no concurrent use")
	cursor, queue := tests[0], tests[1]
	require.NoError(t, queue.Problem)
	source := strings.Join(strings.Fields(string(queue.Source)), " ")
	for _, part := range []string{
		`config := Config{Sink: sink{}, Every: time.Second} config.OnDone = func(Job) bool { return true } ` +
			`q, err := New(config) if err != nil { t.Fatal(err) } q.SetLabel("jobs") return q`,
		`ops.First(ops.Named("Run", func(value *Queue) { go value.Run(); time.Sleep(20 * time.Millisecond) }))`,
		`return value.Plan("@daily")`,
		`(*Queue).Len, (*Queue).Clear,`,
		`ops.Arg(func(int) Job { return Job{Name: "mail"} })`,
		`ops.Beside("Len", "Push", "Plan")`,
	} {
		require.Contains(t, source, part)
	}
	require.NotContains(t, source, `ops.Beside("Plan"`, "a test calls it beside Push")
	require.Equal(t, []string{"SetLabel (setup)", "Sort (its comment restricts it)"}, queue.LeftOut)
	_, err = found[0].Check(queue.WithAnyResult())
	require.NoError(t, err)

	for _, c := range []struct {
		test          Test
		kind          program.Kind
		program, want string
	}{
		{queue, program.Race, "Len;Push", "^$"},
		{queue, program.Hang, "Close;Push", "^$"},
		{queue, program.WrongResult, "Plan;Plan;after:Len", "^$"},
		{queue, program.WrongResult, "Len;Push", "a size"},
		{queue, program.Hang, "before:Watch;Push;Push", "returns a channel"},
		{queue, program.Hang, "12@Push", "many calls"},
		{queue, program.Leak, "before:Run;Close", "has begun"},
		{queue, program.Hang, "Lease;Lease", "does not release"},
		{queue, program.Hang, "Release,Lease;Lease", "does not release"},
		{queue, program.Hang, "Lease,Release;Lease", "^$"},
		{cursor, program.Race, "Next;Next", "few locks of its own"},
		{cursor, program.Race, "Next", "^$"},
	} {
		p, err := program.Parse(c.program)
		require.NoError(t, err)
		require.Regexp(t, c.want, c.test.Doubt(c.kind, p, nil), c.program)
	}
}

func TestCommentsPromiseOrRestrictConcurrentUse(t *testing.T) {
	for doc, want := range map[string][2]bool{
		"It is safe for concurrent use.":                  {true, false},
		"Cache is a thread-safe LRU cache.":               {true, false},
		"It may be called from multiple goroutines.":      {true, false},
		"LRU is a non-thread safe cache.":                 {false, true},
		"It is not safe to call it concurrently.":         {false, true},
		"It must be called before Start.":                 {false, true},
		"The limit must not be modified while they run.":  {false, true},
		"The caller must hold the lock.":                  {false, true},
		"Calling it concurrently with Read is undefined.": {false, true},
		"Get does not block.":                             {false, false},
	} {
		require.Equal(t, want, [2]bool{promises(doc), restricts(doc)}, doc)
	}
}
