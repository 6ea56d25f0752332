package recheck

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/windtunnel/windtunnel/internal/search/gotest/probe"
)

// marks notes which lines the processes of an ordinary binary reach. A probe, which is code inserted at each of these
// lines, creates a folder when it runs.
type marks struct {
	scratch string // the folder in which the probes create their folders
	placed  []bool // whether each watched line has a probe
}

// addProbes adds the probes of some lines to replace, the files of an overlay.
func (m *marks) addProbes(replace map[string]string, lines []probe.Line) (err error) {
	m.placed, err = probe.Replace(replace, lines, m.scratch, probe.Code{
		Imports: `import windtunnel_os "os"`,
		Call: func(i int) string { // The environment variable saves repeating the Mkdir system call.
			return fmt.Sprintf(`if windtunnel_os.Getenv(%q) == "" { windtunnel_os.Setenv(%[1]q, "1"); `+
				`windtunnel_os.Mkdir(%q, 0o700) }`, fmt.Sprint("WINDTUNNEL_REACHED_", i), m.folderOf(i))
		},
	})
	return err
}

func (m *marks) folderOf(line int) string {
	return filepath.Join(m.scratch, fmt.Sprint("reached", line))
}

// reached reports for each watched line whether it has run. A line without a probe counts as reached.
func (m *marks) reached() (all []bool) {
	for i, hasProbe := range m.placed {
		_, err := os.Stat(m.folderOf(i))
		all = append(all, err == nil || !hasProbe)
	}
	return all
}
