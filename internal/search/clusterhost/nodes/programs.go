package nodes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/search/binaries"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/sqlhook"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// Programs builds the programs that tests start, each once. It is safe for concurrent use.
type Programs struct {
	Overlay overlay.Overlay
	Folder  string   // for the binaries
	Cache   string   // the folder in which binaries are cached; "" for no cache
	Flags   []string // of go build: -race, -tags and so on
	SQLite  bool     // Build with package sqlhook, so that the programs report their SQLite statements.
	// Building is called before a program is built, and returns a function that is called with the result. It may be
	// nil.
	Building func(program string) (done func(error))

	mu        sync.Mutex
	built     map[[2]string]*build // built is keyed by folder and program, as is installed.
	installed map[[2]string]bool   // installed has the results of isInstalled.
	took      time.Duration
	errs      []error
	modules   map[string]string // modules has the results of moduleOf.
}

// build is the compilation of one program.
type build struct {
	once   sync.Once
	binary string
	err    error
}

// Build returns the binary of a package with a main function. A relative path starts at folder. With a version, as in
// example.com/store/cmd/store@v1.4.0, it is the binary of another release.
func (p *Programs) Build(ctx context.Context, folder, program string) (string, error) {
	p.mu.Lock()
	if p.built == nil {
		p.built = map[[2]string]*build{}
	}
	b := p.built[[2]string{folder, program}]
	if b == nil {
		b = &build{binary: filepath.Join(p.Folder, fmt.Sprintf("program%d", len(p.built)))}
		p.built[[2]string{folder, program}] = b
	}
	p.mu.Unlock()
	b.once.Do(func() {
		if p.Building != nil {
			done := p.Building(program)
			defer func() { done(b.err) }()
		}
		began := time.Now()
		b.err = p.build(ctx, folder, program, b.binary)
		p.mu.Lock()
		p.took += time.Since(began)
		p.errs = append(p.errs, b.err)
		p.mu.Unlock()
	})
	return b.binary, b.err
}

// isInstalled reports whether a name means an installed program or a script, rather than a Go package.
func (p *Programs) isInstalled(ctx context.Context, folder, program string) bool {
	key := [2]string{folder, program}
	p.mu.Lock()
	defer p.mu.Unlock()
	installed, known := p.installed[key]
	if known {
		return installed
	}
	installed = isInstalledProgram(program, folder)
	if installed && !strings.Contains(program, "/") {
		name, _ := p.Overlay.Command(ctx, folder, "list", "-find", "-f", "{{.Name}}", "--", program).Output()
		installed = string(name) != "main\n" // A Go main package of the same name takes precedence.
	}
	if p.installed == nil {
		p.installed = map[[2]string]bool{}
	}
	p.installed[key] = installed
	return installed
}

// Took returns for how long programs were built.
func (p *Programs) Took() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.took
}

// Err returns the errors of the programs that could not be built, or nil.
func (p *Programs) Err() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return errors.Join(p.errs...)
}

func (p *Programs) build(ctx context.Context, folder, program, binary string) error {
	dir, local := folderOf(program, folder)
	released := !local && strings.Contains(program, "@")
	in, target := folder, program
	if local { // The folder may belong to another module.
		in, target = dir, "."
	}
	o, verb, args := p.Overlay, []string{"build", "-o", binary}, slices.Concat(p.Flags, []string{"--", target})
	var err error
	if released { // All of its files are in the module cache, and no module of the user applies.
		in, verb = p.Folder, []string{"install"}
	} else if o, err = o.ForPackages(ctx, in, binary+".points", args...); err != nil {
		return fmt.Errorf("build %s in %s: %w", program, folder, err)
	}
	if p.SQLite && !released {
		if o, err = sqlhook.Add(o, binary+".sql"); err != nil {
			return err
		}
	}
	var batch *binaries.Batch
	if !released {
		// Take the binary from the cache if it is unchanged. Otherwise batch.Build builds it, and batch.Keep caches it.
		batch = binaries.Restore(ctx, p.Cache, binaries.Recipe{Overlay: o, Flags: p.Flags},
			binaries.Target{Folder: in, Package: target, Binary: binary})
	}
	command := o.Command(ctx, in, slices.Concat(verb, gotool.Build{Overlay: o.File}.Flags(), args)...)
	command.Env = append(command.Env, "GOBIN="+binary+".installed")
	var messages bytes.Buffer
	command.Stderr = &messages
	if err := batch.Build(binary, command.Run); err != nil {
		return fmt.Errorf("build %s in %s: %w\n%s", program, folder, err, strings.TrimSpace(messages.String()))
	}
	batch.Keep(ctx)
	if !released {
		return nil
	}
	installed, err := filepath.Glob(binary + ".installed/*") // The only file there is the program.
	if err != nil || len(installed) != 1 {
		return fmt.Errorf("build %s: it has %d programs, must be one", program, len(installed))
	}
	return os.Rename(installed[0], binary)
}

// folderOf returns the folder that program names, if program is the path of an existing folder.
func folderOf(program, from string) (folder string, ok bool) {
	folder = program
	if strings.HasPrefix(program, ".") {
		folder = filepath.Join(from, program)
	}
	info, err := os.Stat(folder)
	return folder, filepath.IsAbs(folder) && err == nil && info.IsDir()
}
