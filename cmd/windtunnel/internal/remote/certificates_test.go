package remote

import (
	"context"
	"io"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/certificates"
)

// In a join, a process shows a token to the gate, and gets a certificate.
func TestAJoinEndsAtAnInterruptOrAtItsTimeout(t *testing.T) {
	authority, err := certificates.CreateAuthority(filepath.Join(t.TempDir(), "authority"), time.Now)
	require.NoError(t, err)
	token, err := authority.NewToken(certificates.Client, "ci", time.Hour)
	require.NoError(t, err)
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	c := &Process{Console: &console.Console{Ctx: ctx, Out: io.Discard, Err: io.Discard}}
	err = c.ConnectSecurely("127.0.0.1:0", JoinFlag{token}, CertificateFlags{}) // nothing can listen there
	require.ErrorContains(t, err, "interrupted before the gate at 127.0.0.1:0 gave a certificate")
	require.Equal(t, exitcode.Cancelled, c.ExitCode(err))

	// The context ends before the default time for joining, but after the time that the command has set.
	c.Ctx, interrupt = context.WithTimeout(t.Context(), ResponseTimeout("127.0.0.1:0")-time.Second)
	defer interrupt()
	c.JoinWithin = time.Millisecond
	err = c.ConnectSecurely("127.0.0.1:0", JoinFlag{token}, CertificateFlags{})
	require.Equal(t, exitcode.NotStarted, c.ExitCode(err))
}
