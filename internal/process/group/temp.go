package group

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
)

var (
	tempOwner  = fmt.Sprintf("%010x", rand.Uint64()>>24)
	runOwner   = shortOwner(tempOwner)
	tempCount  atomic.Uint32
	beforeName = func(string) {} // see BeforeTempName
)

// TempOwner returns the token that distinguishes the temporary names of this process from the names of other processes.
func TempOwner() string { return tempOwner }

// shortOwner returns the abbreviation of a TempOwner token that the names from NewTempPath contain.
func shortOwner(owner string) string {
	n, _ := strconv.ParseUint(owner, 16, 40)
	return fmt.Sprintf("%06s", base36(n>>9))
}

// BeforeTempName sets a function that is called with the parent folder of each new temporary name. Call it before the
// process starts other goroutines.
func BeforeTempName(call func(folder string)) { beforeName = call }

func tempPath(base string) string {
	folder := os.TempDir()
	beforeName(folder)
	return filepath.Join(folder, base)
}

// TempName returns a new path for a temporary folder. All paths of a kind have the same length, because programs keep
// them in memory, and the length must not change a program's memory layout between runs.
func TempName(kind string) string {
	return tempPath(fmt.Sprintf("windtunnel-%s-%s%06x", kind, tempOwner, tempCount.Add(1)%(1<<24)))
}

// NewTempPath returns a new path for the TMPDIR of a test. It is short, because tests create Unix sockets below it,
// whose paths may have only 107 bytes.
func NewTempPath() string {
	return tempPath(fmt.Sprintf("wt%s%05s", runOwner, base36(uint64(tempCount.Add(1)%(1<<25)))))
}

// KeptName is like NewTempPath, for a folder that package leftovers never removes.
func KeptName() string {
	folder, name := filepath.Split(NewTempPath())
	return folder + "go" + name[len("wt"):]
}

// IsTempName reports whether base has the form of the last element of a TempName, a NewTempPath or a KeptName.
func IsTempName(base string) bool { return tempNames().MatchString(base) }

// IsTempNameOf reports whether base is the last element of a TempName or a NewTempPath of the process whose TempOwner
// is owner.
func IsTempNameOf(owner, base string) bool {
	if len(owner) != len(tempOwner) || !IsTempName(base) {
		return false
	}
	if i := strings.LastIndexByte(base, '-'); i >= 0 {
		return strings.HasPrefix(base[i+1:], owner)
	}
	return strings.HasPrefix(base, "wt"+shortOwner(owner))
}

var tempNames = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:windtunnel-[a-z-]+-[0-9a-f]{16}|(?:wt|go)[0-9a-z]{11})$`)
})

// TempVariables returns the environment variables that make folder the os.TempDir of a process.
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

// MakeTempFolder makes a folder with a NewTempPath, which the caller removes.
func MakeTempFolder() (string, error) {
	folder := NewTempPath()
	return folder, os.Mkdir(folder, 0o700)
}

// TempFolder makes a folder with a TempName, which the caller removes.
func TempFolder(kind string) (string, error) {
	folder := TempName(kind)
	return folder, os.Mkdir(folder, 0o700)
}
