// Package leftovers removes the temporary folders of a command when it ends, and the folders of commands that were
// killed.
//
// The names that package group gives to temporary folders contain an owner, which is a random token of the process.
// Before a command makes the first such folder, it claims the parent folder: it makes an owner folder there, and locks
// a file in it. The system releases the lock however the process ends. A later command that can take the lock removes
// the folders of that owner. Nothing is removed without an owner folder, whatever its name.
//
//simvet:outside it works on real files, and runs another process
package leftovers

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/gofrs/flock"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
	"github.com/windtunnel/windtunnel/internal/process/group"
)

// The name of an owner folder has the form of a group.TempName.
const ownerPrefix, ownerSuffix = "windtunnel-owner-", "000000"

// The entries of an owner folder.
const (
	lockName   = "lock"
	markerName = "claimed" // created once the lock is held, so that a process that is starting does not seem dead
)

// A claim is the right to remove the entries of a folder that have the names of one owner.
type claim struct {
	folder, owner string
	lock          *flock.Flock // nil if it is not held
}

// process is the state of this process.
var process struct {
	sync.Mutex
	claims map[string]claim // by folder
	left   []error          // folders of other owners that could not be removed
}

// Track makes this process claim TMPDIR before it first uses a temporary name. Call it at the start of main, and call
// sweep at the end. sweep removes the temporary folders that remain, and returns an error for each folder that it
// cannot remove.
func Track() (sweep func() []error) {
	group.BeforeTempName(func(folder string) { claimOnce(folder) })
	return func() []error {
		process.Lock()
		defer process.Unlock()
		left := process.left
		for _, c := range process.claims {
			left = append(left, c.sweep()...)
		}
		return left
	}
}

// claimOnce claims a folder for this process, and removes what dead owners have left in it.
func claimOnce(folder string) claim {
	if absolute, err := filepath.Abs(folder); err == nil { // A command may change its working directory.
		folder = absolute
	}
	process.Lock()
	defer process.Unlock()
	c, found := process.claims[folder]
	if found {
		return c
	}
	if process.claims == nil {
		process.claims = map[string]claim{}
	}
	process.left = append(process.left, sweepAbandoned(folder)...)
	c = newClaim(folder, group.TempOwner())
	process.claims[folder] = c
	return c
}

// newClaim makes an owner folder, and holds its lock. If that fails, as on a file system without locks, only this
// process will remove its folders.
func newClaim(folder, owner string) claim {
	c := claim{folder: folder, owner: owner}
	if os.Mkdir(c.ownerFolder(), 0o700) != nil {
		return c
	}
	if lock := flock.New(filepath.Join(c.ownerFolder(), lockName)); lock.Lock() == nil {
		c.lock = lock
		_ = os.WriteFile(filepath.Join(c.ownerFolder(), markerName), nil, 0o600)
	}
	return c
}

func (c claim) ownerFolder() string { return filepath.Join(c.folder, ownerPrefix+c.owner+ownerSuffix) }

// sweepAbandoned removes the folders of all owners that have ended.
func sweepAbandoned(folder string) (left []error) {
	for _, name := range list(folder) {
		rest, hasPrefix := strings.CutPrefix(name, ownerPrefix)
		owner, hasSuffix := strings.CutSuffix(rest, ownerSuffix)
		if !hasPrefix || !hasSuffix || !group.IsTempNameOf(owner, name) {
			continue
		}
		if c := (claim{folder: folder, owner: owner}); c.takeOver() {
			left = append(left, c.sweep()...)
		}
	}
	return left
}

// takeOver takes the lock of another process of this user, and reports whether it was free.
func (c *claim) takeOver() bool {
	info, noFolder := os.Lstat(c.ownerFolder())
	_, noMarker := os.Lstat(filepath.Join(c.ownerFolder(), markerName))
	if cmp.Or(noFolder, noMarker) != nil || !info.IsDir() || !isOurs(info) {
		return false
	}
	lock := flock.New(filepath.Join(c.ownerFolder(), lockName), flock.SetFlag(os.O_RDWR)) // without O_CREATE
	if locked, _ := lock.TryLock(); !locked {
		return false
	}
	c.lock = lock
	return true
}

// sweep removes the folders of the owner, and releases the lock. The owner folder goes last, and only if nothing is
// left, so that a later command finishes the work.
func (c claim) sweep() (left []error) {
	for _, name := range list(c.folder) {
		path := filepath.Join(c.folder, name)
		if !group.IsTempNameOf(c.owner, name) || path == c.ownerFolder() {
			continue
		}
		if err := scratch.Remove(path); err != nil {
			left = append(left, err)
		}
	}
	if c.lock != nil {
		_ = c.lock.Close() // Windows does not remove an open file.
	}
	if len(left) == 0 {
		scratch.Remove(c.ownerFolder())
	}
	return left
}

// list returns the names in a folder. If the folder cannot be read, its leftovers stay.
func list(folder string) []string {
	file, err := os.Open(folder)
	if err != nil {
		return nil
	}
	defer file.Close()
	names, _ := file.Readdirnames(0)
	return names
}
