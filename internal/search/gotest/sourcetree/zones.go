package sourcetree

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/process/firewall"
	"github.com/windtunnel/windtunnel/internal/process/portable"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
)

// hasFirewall reports whether the kernel, by a seccomp filter, enforces the zones, which say in which folders a run may
// write. Otherwise the overlay's patched standard library enforces them, as in a portable build, which lacks the
// features that need Linux.
func hasFirewall() bool { return !portable.On && firewall.Check() == nil }

// usualTemporary has the folders that programs use whatever TMPDIR is.
var usualTemporary = []string{"/tmp", "/var/tmp"}

// goEnvironment returns the variables that say where the go command has its caches and its settings. It returns nothing
// if the go command is missing, because no test needs them then.
func goEnvironment() (env []string, buildCache string) {
	names := []string{"GOCACHE", "GOMODCACHE", "GOPATH", "GOENV"}
	text, _ := gotool.Run(context.Background(), ".", append([]string{"env"}, names...)...)
	values := strings.Split(text, "\n")
	for i, value := range values[:min(len(values), len(names))] {
		if value != "" {
			env = append(env, names[i]+"="+value)
		}
	}
	return env, values[0]
}

// sharedFolders returns the folders for temporary files and caches, which every run may change.
func sharedFolders(p gotest.Package, buildCache string) []string {
	folders := []string{os.TempDir(), buildCache, p.ModuleCache}
	if runtime.GOOS != "windows" {
		folders = slices.Concat(folders, usualTemporary, []string{"/dev/shm", "/dev/mqueue", "/proc"})
		cache, _ := os.UserCacheDir() // Both are empty without a home folder.
		home, _ := os.UserHomeDir()
		if _, isInHome := below(withoutLinks(cache), withoutLinks(home)); !isInHome {
			folders = append(folders, cache)
		}
		if !hasFirewall() { // The firewall knows devices by their type.
			folders = append(folders, "/dev")
		}
	}
	return slices.DeleteFunc(folders, func(folder string) bool { return folder == "" || folder == "off" })
}

// closedFolders returns the folders that no run may change, even if they lie below a shared folder.
func closedFolders(p gotest.Package, module string) []string {
	folders := []string{module, "/proc/sys"}
	if home, err := os.UserHomeDir(); err == nil && !slices.Contains(usualTemporary, filepath.Clean(home)) {
		folders = append(folders, home)
	}
	if p.Main != "" { // the folder of a main module that replaces the package's module
		folders = append(folders, p.Main)
	}
	for _, repository := range slices.Concat(
		repositoriesOf(module), repositoriesOf(withoutLinks(module)), repositoriesOf(p.Main)) {
		folders = append(append(folders, repository), relatedGitFolders(repository)...)
	}
	return folders
}

// repositoriesOf returns the folders under version control that contain a folder, the innermost first, and then the
// folders of the Go workspaces that contain it. It looks no further than a temporary folder. A home folder never counts
// as a repository, because all of it would be copied.
func repositoriesOf(folder string) []string {
	home, _ := os.UserHomeDir() // empty without a home folder
	var repositories, workspaces []string
	for ; folder != filepath.Dir(folder) && folder != ""; folder = filepath.Dir(folder) {
		has := func(name string) bool { return lstat(filepath.Join(folder, name)) != nil }
		is := func(other string) bool { return withoutLinks(other) == withoutLinks(folder) }
		if is(home) {
			break
		}
		if slices.ContainsFunc([]string{".git", ".hg", ".jj", ".svn", ".bzr", ".fslckout"}, has) {
			repositories = append(repositories, folder)
		} else if has("go.work") {
			workspaces = append(workspaces, folder)
		}
		if is(os.TempDir()) || slices.ContainsFunc(usualTemporary, is) {
			break
		}
	}
	return append(repositories, workspaces...)
}

// zonesOf returns two entries for each folder: one by its given name, and one with its symbolic links resolved.
func zonesOf(zone shm.Zone, folders []string) (zones shm.Zones) {
	var all []string
	for _, folder := range folders {
		folder, _ = filepath.Abs(folder) // Abs fails only without a working directory.
		all = append(all, folder, withoutLinks(folder))
	}
	slices.Sort(all)
	for _, folder := range slices.Compact(all) {
		zones += zoneOf(zone, folder)
	}
	return zones
}

// zoneOf returns the entry of shm.Zones for an absolute path.
func zoneOf(zone shm.Zone, path string) shm.Zones {
	const end = string(shm.ZoneEnd)
	clean := strings.TrimSuffix(strings.Replace(filepath.ToSlash(path), "//", "/", 1), "/")
	return shm.Zones(string(rune(zone)) + strings.ReplaceAll(clean, end, "") + end)
}

// below returns a path relative to a folder. It is not ok unless the path is the folder, or lies below it.
func below(path, folder string) (relative string, ok bool) {
	relative, err := filepath.Rel(folder, path)
	return relative, err == nil && filepath.IsLocal(relative)
}

func isBelowAny(path string, folders []string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool {
		_, ok := below(path, folder)
		return ok
	})
}

// withoutLinks resolves the symbolic links in the part of a path that exists, and spells that part as the kernel does.
func withoutLinks(path string) string {
	if resolved, err := realPath(path); err == nil {
		return resolved
	} else if parent := filepath.Dir(path); parent != path && path != "" {
		return filepath.Join(withoutLinks(parent), filepath.Base(path))
	}
	return path
}
