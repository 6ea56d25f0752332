package workspace

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/search/binaries"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

const (
	module       = "github.com/windtunnel/windtunnel"
	driverFolder = "internal/search/races/driver"
	noWorkspace  = "GOWORK=off"
)

// BuildDriver compiles the driver, the program that sends the requests of windtunnel races. It does so within
// windtunnel's own module, which has all that the driver requires. cache is the usercache.Folder.
func BuildDriver(ctx context.Context, o overlay.Overlay, cache, binary string) error {
	source, err := findSource(ctx, o)
	if err == nil {
		err = checkSource(source)
	}
	if err != nil {
		return fmt.Errorf("windtunnel races needs its own source: %w", err)
	}
	flags := []string{"-buildvcs=false", "-mod=readonly"}
	recipe := binaries.Recipe{Overlay: o, Flags: flags, Env: []string{noWorkspace}}
	target := binaries.Target{Folder: source, Package: "./" + driverFolder, Binary: binary}
	batch := binaries.Restore(ctx, cache, recipe, target)
	defer batch.Keep(ctx)
	return batch.Build(binary, func() error {
		args := slices.Concat([]string{"build", "-o", binary}, flags, gotool.Build{Overlay: o.File}.Flags())
		build := withoutWorkspace(o.Command(ctx, source, append(args, target.Package)...))
		if messages, err := build.CombinedOutput(); err != nil {
			return fmt.Errorf("build %s in %s: %w\n%s", driverFolder, source, err, strings.TrimSpace(string(messages)))
		}
		return nil
	})
}

// withoutWorkspace keeps the user's go.work from applying to a command.
func withoutWorkspace(command *exec.Cmd) *exec.Cmd {
	command.Env = append(command.Env, noWorkspace)
	return command
}

// findSource returns the folder from which this program was built: a checkout, or a version in the module cache. If
// that is gone, the go command downloads the same version.
func findSource(ctx context.Context, o overlay.Overlay) (string, error) {
	if _, file, _, ok := runtime.Caller(0); ok && filepath.IsAbs(file) {
		root := filepath.Join(filepath.Dir(file), "..", "..", "..", "..")
		if _, err := os.Stat(filepath.Join(root, driverFolder, "main.go")); err == nil {
			return root, nil
		}
	}
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Main.Path != module || !strings.HasPrefix(info.Main.Version, "v") ||
		strings.HasSuffix(info.Main.Version, "+dirty") {
		return "", errors.New("the folder in which it was built is gone: install it again with go install")
	}
	version := module + "@" + info.Main.Version
	text, err := withoutWorkspace(o.Command(ctx, os.TempDir(), "mod", "download", "-json", version)).Output()
	var downloaded struct{ Dir, Error string }
	if json.Unmarshal(text, &downloaded) == nil && downloaded.Error != "" {
		err = errors.New(downloaded.Error)
	}
	if err != nil {
		return "", fmt.Errorf("go mod download %s: %w", version, err)
	}
	return downloaded.Dir, nil
}
