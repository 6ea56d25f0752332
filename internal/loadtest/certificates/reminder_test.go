package certificates

import (
	"crypto/x509"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWhenACertificateEndsSoon(t *testing.T) {
	const day = 24 * time.Hour
	for _, c := range []struct {
		life, left time.Duration
		soon       bool
	}{
		{365 * day, 15 * day, false}, {365 * day, 13 * day, true}, {365 * day, -day, true},
		{day, 5 * time.Hour, false}, {day, 4 * time.Hour, true},
	} {
		now := newClock().Now()
		certificate := &x509.Certificate{NotBefore: now.Add(c.left - c.life), NotAfter: now.Add(c.left)}
		require.Equal(t, c.soon, endsSoon(certificate, now), "%+v", c)
	}
}

func TestWarningsAreRepeatedDailyAndThenHourly(t *testing.T) {
	c, r, warnings := newClock(), reminder{}, 0
	end := c.Now().Add(72 * time.Hour)
	for ; c.Now().Before(end); c.advance(time.Minute) {
		if r.isDue(c.Now(), end, "ends") {
			warnings++
		}
	}
	require.Equal(t, 2+24, warnings)
	require.True(t, r.isDue(c.Now(), end, "has ended"), "a different warning is due at once")
	require.False(t, r.isDue(c.Now(), end, "has ended"))
}

func TestATokenCausesOneWarningBeforeItExpiresAndOneAfter(t *testing.T) {
	c := newClock()
	r, warnings := tokenReminder{until: c.Now().Add(20 * 24 * time.Hour)}, []string(nil)
	for range 30 {
		if text := r.warning(c.Now()); text != "" {
			warnings = append(warnings, text)
		}
		c.advance(24 * time.Hour)
	}
	require.Len(t, warnings, 2)
	require.Contains(t, warnings[0], "ends soon")
	require.Contains(t, warnings[1], "has ended")
	require.Empty(t, new(tokenReminder).warning(c.Now()), "a node without a token")
}
