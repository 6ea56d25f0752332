package netdial

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

type fakeConn struct {
	net.Conn
	address string
}

// connectFake hangs for an address that contains "dead", fails at once for "refused", and otherwise succeeds.
func connectFake(ctx context.Context, _, address string) (net.Conn, error) {
	switch {
	case strings.Contains(address, "dead"):
		<-ctx.Done()
		return nil, ctx.Err()
	case strings.Contains(address, "refused"):
		return nil, errors.New(address)
	}
	return fakeConn{address: address}, nil
}

func TestDialsAreSpreadOverTheAddressesThatWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var skipped, reached []string
		d := Dialer{Skipped: func(address string, _ error) { skipped = append(skipped, address) }}
		began := time.Now()
		for range 4 {
			socket, err := d.Dial(t.Context(), []string{"[refused]", "dead1", "dead2", "a", "b"}, connectFake)
			require.NoError(t, err)
			reached = append(reached, socket.(fakeConn).address)
		}
		require.Equal(t, []string{"a", "b", "a", "b"}, reached)
		require.Equal(t, []string{"dead1", "dead2"}, skipped)
		require.Equal(t, 600*time.Millisecond, time.Since(began), "virtual time")
	})
}

func TestADeadAddressDoesNotUseUpAShortTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		_, err := new(Dialer).Dial(ctx, []string{"dead", "a"}, connectFake)
		require.NoError(t, err)
		_, err = new(Dialer).Dial(ctx, []string{"dead1", "dead2", "dead3", "dead4"}, connectFake)
		require.ErrorIs(t, err, context.DeadlineExceeded)
	})
}

func TestTheErrorComesFromTheResolversFirstAddress(t *testing.T) {
	var d Dialer
	for range 3 {
		_, err := d.Dial(t.Context(), []string{"refused1", "refused2"}, connectFake)
		require.EqualError(t, err, "refused1")
	}
}

func TestAConnectionThatLosesTheRaceIsClosed(t *testing.T) {
	late, peer := net.Pipe()
	race(t.Context(), []string{"dead", "a"}, 0, func(ctx context.Context, _, address string) (net.Conn, error) {
		if socket, _ := connectFake(ctx, "", address); socket != nil {
			return socket, nil
		}
		return late, nil
	})
	_, err := peer.Read(make([]byte, 1))
	require.Error(t, err)
}
