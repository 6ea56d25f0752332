package repolint

import (
	"bytes"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// maxTracked is the maximum size of a file in git, in bytes. Every clone and every download of the module has to fetch
// such a file.
const maxTracked = 2 << 20

// programs maps the magic numbers at the start of executables and libraries to the system that they are for.
var programs = map[string]string{
	"\x7fELF": "Linux", "MZ": "Windows", "\xfe\xed\xfa\xce": "macOS", "\xfe\xed\xfa\xcf": "macOS",
	"\xce\xfa\xed\xfe": "macOS", "\xcf\xfa\xed\xfe": "macOS", "\xca\xfe\xba\xbe": "macOS", "!<arch>\n": "a linker",
}

func TestNoBuiltProgramIsTracked(t *testing.T) {
	if _, err := os.Stat(".git"); err != nil {
		t.Skip("not a clone: nothing is tracked")
	}
	names := strings.FieldsFunc(need.Git(t, ".", "ls-files", "-z"), func(r rune) bool { return r == 0 })
	require.NotEmpty(t, names)
	for _, name := range names {
		if problem := unwanted(name); problem != "" {
			t.Errorf("%s: %s: git rm --cached it, and add it to .gitignore", name, problem)
		}
	}
}

// unwanted returns why a file must not be tracked, or "".
func unwanted(name string) string {
	file, err := os.Open(name)
	if err != nil {
		return "" // removed, but not yet committed
	}
	defer file.Close()
	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() && info.Size() > maxTracked {
		return "it is larger than 2 MiB"
	}
	start := make([]byte, 8)
	n, _ := io.ReadFull(file, start)
	for first, system := range programs {
		if bytes.HasPrefix(start[:n], []byte(first)) {
			return "it is a program for " + system
		}
	}
	return ""
}
