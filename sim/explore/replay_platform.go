package explore

import (
	"fmt"
	"strings"
)

// platformChanges returns a sentence for each part of the platform in which a replay differs from its file.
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
	for _, s := range replay.Config {
		if node, isServer := strings.CutPrefix(s.Name, "server "); isServer {
			compare("node "+node+" runs", s.Value, f.Config[s.Name])
		}
	}
	return changes
}
