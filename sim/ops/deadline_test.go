package ops

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// The program sets a deadline on a pipe. Then one goroutine writes twice, and another reads once. The second write
// blocks in every sequential order too, so it is no hang. A read that blocks is a hang.
func TestACallThatAlsoBlocksSequentiallyBeforeADeadlineIsNoHang(t *testing.T) {
	type pipe struct{ in, out net.Conn }
	c := newChecker(t, func() *pipe { in, out := net.Pipe(); return &pipe{in, out} }, []any{
		Named("Limit", func(p *pipe, at time.Time) error { return p.in.SetDeadline(at) }),
		Named("Read", func(p *pipe) (int, error) { return p.in.Read(make([]byte, 1)) }),
		Named("Write", func(p *pipe) (int, error) { return p.out.Write([]byte{1}) }),
	})
	require.NoError(t, c.validate("", 0))
	// "before:" marks a setup call, whose numbers select its arguments. ";" separates the goroutines.
	p, err := program.Parse("before:Limit.0.3;Write,Write;Read")
	require.NoError(t, err)
	// s has the outcomes of the sequential orders, and s.judge compares a concurrent run with them.
	s, ok := c.specificationOf(p)
	require.True(t, ok)
	o := c.runConcurrently(p)
	require.Equal(t, running, o.results[2].State, "nothing reads the second write")
	require.Empty(t, s.judge(o))
	o.results[3].State = running
	require.Equal(t, program.Hang, s.judge(o), "the read returns in every order")
}
