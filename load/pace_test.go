package load

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

func TestAFailingUserIteratesNoFasterThanASuccessfulUser(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tally load.Tally
		var counted stats.Tally
		env := realClockEnv{booted: time.Now()}
		require.NoError(t, engine{function: func(ctx context.Context, user *User) error {
			time.Sleep(100 * time.Millisecond)
			if user.Iteration%2 == 0 { // the first of the two users
				return errors.New("locked")
			}
			return user.Pause(ctx, 4400*time.Millisecond)
		}}.Run(t.Context(), env, load.Assignment{
			Plan:   load.WithUsers(load.Stage{From: 2, To: 2, For: 45 * time.Second}),
			Target: load.Target{Method: "GET", URL: "http://127.0.0.1", Timeout: time.Second},
		}, &tally))
		tally.Drain(&counted)
		// The locked user tries once a second until the first success after 4.5 s, and then every 4.5 s.
		require.Equal(t, map[string]uint64{causeCompleted: 10, "locked": 5 + 9}, causes(counted.Causes))
	})
}

func TestOnlyAQuickFailureIsFollowedByAPause(t *testing.T) {
	var p pace
	require.Zero(t, p.pauseAfter(stats.OK, 6*time.Second))
	require.Zero(t, p.pauseAfter(stats.OK, 2*time.Second))
	require.Zero(t, p.pauseAfter(stats.Unknown, 10*time.Second))
	require.Equal(t, 3*time.Second, p.pauseAfter(stats.Failed, time.Second))
}
