package servers

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"syscall"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/base/memo"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/guest"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/migrate"
)

// An installation says how to find a database on this machine.
type installation struct {
	*dbwire.Database
	binaries     [][]string // groups of names; all of PATH is searched for one group before the next
	distroPaths  []string   // glob patterns for the paths outside of PATH at which Linux distributions install it
	missing      string     // the error message if it is not installed
	followsLinks bool       // Resolve symbolic links, because the server's other files are near its real binary.
	versionArgs  []string
	// identify returns the Engine of a program, given what the program prints for versionArgs. The type plain is the
	// Engine of a program that needs no preparation; the other engines embed it.
	identify func(p plain, printed string) (Engine, error)
}

var installations = []installation{postgresInstallation, redisInstallation, mysqlInstallation}

var found memo.Map[Server]

// Find returns the first server of a kind in PATH, or else the distribution's newest server of that kind. Without a
// kind, it returns the program that guest.Find finds.
func Find(kind control.GuestKind, program, folder string) (*Server, error) {
	for _, in := range installations {
		if in.Kind == kind {
			return found.Get(string(kind), in.find)
		}
	}
	p, err := guest.Find(program, folder)
	return &Server{Program: p, Engine: plain{p}}, err
}

func (in installation) find() (*Server, error) {
	for _, names := range in.binaries {
		if all := inPath(names); len(all) > 0 {
			return in.inspect(all[0])
		}
	}
	number := func(path string) int {
		n, _ := strconv.Atoi(versionPattern.FindString(path)) // 0 for a path without a version
		return n
	}
	if all := matching(in.distroPaths); len(all) > 0 {
		return in.inspect(slices.MaxFunc(all, func(a, b string) int { return number(a) - number(b) }))
	}
	return nil, errors.New(in.missing)
}

// inPath returns the programs with some names, in the order of PATH.
func inPath(names []string) (all []string) {
	for _, folder := range filepath.SplitList(os.Getenv("PATH")) {
		for _, name := range names {
			if binary, err := exec.LookPath(filepath.Join(folder, name)); err == nil && filepath.IsAbs(folder) {
				all = append(all, binary)
			}
		}
	}
	return all
}

func matching(patterns []string) (all []string) {
	for _, pattern := range patterns {
		paths, _ := filepath.Glob(pattern) // The pattern is valid.
		all = append(all, paths...)
	}
	return all
}

// Installed returns every database that can be a guest: first the databases in the folders of PATH, and then the
// distribution's. unusable says why other databases cannot be guests.
var Installed = sync.OnceValues(func() (all []*Server, unusable error) {
	var names, patterns, seen []string
	byName := map[string]installation{}
	for _, in := range installations {
		patterns = append(patterns, in.distroPaths...)
		for _, name := range slices.Concat(in.binaries...) {
			names, byName[name] = append(names, name), in
		}
	}
	for _, binary := range append(inPath(names), matching(patterns)...) {
		target, err := filepath.EvalSymlinks(binary)
		if err != nil || slices.Contains(seen, target) {
			continue
		}
		seen = append(seen, target)
		if s, err := byName[filepath.Base(binary)].inspect(binary); err != nil {
			unusable = errors.Join(unusable, err)
		} else {
			all = append(all, s)
		}
	}
	return all, unusable
})

func (in installation) inspect(binary string) (*Server, error) {
	p := &guest.Program{Name: in.Name, Binary: binary, Port: in.Port, StopSignal: syscall.SIGTERM}
	if in.StopsBySIGINT {
		p.StopSignal = syscall.SIGINT
	}
	if target, err := filepath.EvalSymlinks(binary); err == nil && in.followsLinks {
		p.Binary = target
	}
	if err := p.CheckPreload(); err != nil {
		return nil, err
	}
	printed, err := guest.Output(exec.Command(p.Binary, in.versionArgs...), "/")
	if err != nil {
		return nil, err
	}
	engine, err := in.identify(plain{p}, printed)
	return &Server{p, engine, in.Kind}, err
}

var versionPattern = regexp.MustCompile(`(\d+)(\.\d+)*(beta\d+|rc\d+|devel)?`)

// setVersion sets p.Version to the first version in printed. It returns an error if that version precedes oldest.
func (p plain) setVersion(printed, oldest string) error {
	p.Version = versionPattern.FindString(printed)
	if p.Version == "" {
		return fmt.Errorf("%s --version prints no version: %.100q", p.Binary, printed)
	}
	if !p.isAtLeast(oldest) {
		return fmt.Errorf("%s is %s %s: install version %s or later", p.Binary, p.Name, p.Version, oldest)
	}
	return nil
}

func (p plain) isAtLeast(version string) bool {
	return migrate.CompareNumbered(p.Version, version) >= 0
}
