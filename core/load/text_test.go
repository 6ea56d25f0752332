package load_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

func TestSettingsAreNamedAsInJobFiles(t *testing.T) {
	for want, value := range map[string]fmt.Stringer{
		"rate": load.SetRate, "pause": load.Pause, "resume": load.Resume, "Action(3)": load.Action(3),
		"auto": load.HTTPAuto, "1.1": load.HTTP1, "2": load.HTTP2, "HTTPVersion(3)": load.HTTPVersion(3),
		"200/s": load.PerSecond(200), "1/3s": load.Rate{Count: 1, Per: 3 * time.Second},
	} {
		require.Equal(t, want, value.String())
	}
}
