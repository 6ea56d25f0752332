package explore

import (
	"fmt"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
)

// platformChanges returns a sentence for each difference between the platform of a replay and the platform that its
// failure file records: in the CPU architecture, the version of Go, or the program of a server.
func platformChanges(f File, replay Outcome) (changes []string) {
	if replay.Go == "" {
		return nil
	}
	compare := func(what, now, then string) {
		if then != "" && then != now {
			changes = append(changes, fmt.Sprintf("%s %s, but the failure was recorded with %q", what, now, then))
		}
	}
	_, arch, _ := build()
	compare("this machine is", arch, f.Arch)
	compare("the test is built by", replay.Go, f.Go)
	for _, now := range settings.Read(replay.config()).Servers {
		for _, then := range settings.Read(f.Config).Servers {
			if now.Node == then.Node {
				compare("node "+now.Node+" runs", now.Program, then.Program)
			}
		}
	}
	return changes
}
