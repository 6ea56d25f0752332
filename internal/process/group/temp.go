package group

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
)

var (
	tempOwner = fmt.Sprintf("%010x", rand.Uint64()>>24)        // tells the folders of this process from other folders
	runOwner  = fmt.Sprintf("%06s", base36(rand.Uint64()>>33)) // like tempOwner, for RunName
	tempCount atomic.Uint32
)

// TempName returns a new path for a temporary folder. All paths of a kind have the same length, because programs keep
// them in memory.
func TempName(kind string) string {
	return filepath.Join(os.TempDir(), fmt.Sprintf("windtunnel-%s-%s%06x", kind, tempOwner, tempCount.Add(1)%(1<<24)))
}

// RunName returns a new path for the TMPDIR of a test. It is short, because tests create Unix sockets below it, whose
// paths may have only 107 bytes.
func RunName() string {
	return filepath.Join(os.TempDir(), fmt.Sprintf("wt%s%05s", runOwner, base36(uint64(tempCount.Add(1)%(1<<25)))))
}

// KeptName is RunName for a folder that GuardTempFolders does not remove.
func KeptName() string {
	folder, name := filepath.Split(RunName())
	return folder + "go" + name[len("wt"):]
}

// IsTempName reports whether base has the form of the last element of a TempName, a RunName or a KeptName.
func IsTempName(base string) bool { return tempNames().MatchString(base) }

var tempNames = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:windtunnel-[a-z-]+-[0-9a-f]{16}|(?:wt|go)[0-9a-z]{11})$`)
})

// TempVariables returns the environment by which a process has a folder as its os.TempDir.
func TempVariables(folder string) []string {
	variables := []string{"TMPDIR=" + folder}
	if runtime.GOOS == "windows" {
		variables = append(variables, "TMP="+folder, "TEMP="+folder)
	}
	if os.Getenv("GOTMPDIR") != "" { // T.TempDir prefers GOTMPDIR to TMPDIR.
		variables = append(variables, "GOTMPDIR="+folder)
	}
	return variables
}

func base36(n uint64) string { return strconv.FormatUint(n, 36) }

// RunFolder makes a folder with a RunName, which the caller removes.
func RunFolder() (string, error) {
	folder := RunName()
	return folder, os.Mkdir(folder, 0o700)
}

// TempFolder makes a folder with a TempName, which the caller removes.
func TempFolder(kind string) (string, error) {
	folder := TempName(kind)
	return folder, os.Mkdir(folder, 0o700)
}

// GuardTempFolders arranges for the remaining folders of TempFolder and RunFolder to be removed when this process ends,
// even by SIGKILL. It needs a shell.
func GuardTempFolders() error {
	_, err := tempGuard()
	return err
}

// tempGuard starts a shell that removes the temporary folders when this process ends, which closes the shell's stdin.
// If that fails, the shell waits for dying programs, makes read-only folders writable, and tries again.
var tempGuard = sync.OnceValues(func() (*exec.Cmd, error) {
	const script = `PATH=$PATH:/bin:/usr/bin; read -r line; set -- "$0"/windtunnel-*-"$1"?????? "$0"/wt"$2"?????
rm -rf "$@" 2>/dev/null || { sleep 1; find "$@" -type d ! -perm -700 -exec chmod 700 {} \; 2>/dev/null; rm -rf "$@"; }`
	shell := exec.Command("/bin/sh", "-c", script, os.TempDir(), tempOwner, runOwner)
	detach(shell)
	// The shell keeps stderr open, so a reader sees EOF only after the folders are removed.
	shell.Stderr = os.Stderr
	// shell holds the pipe's write end, and OnceValues keeps shell alive, so the pipe stays open until this process
	// ends.
	if _, err := shell.StdinPipe(); err != nil {
		return nil, err
	}
	return shell, shell.Start()
})
