package guest

import (
	"debug/buildinfo"
	"debug/elf"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Program is an installed server that can be a guest.
type Program struct {
	Name    string // "PostgreSQL"
	Version string // "15.18"; for a program that is not known, a hash of its binary

	binary  string
	library string
	major   int
	args    []string // that precede those of the user
	// ignoresProcessor says that nothing of what the server does depends on addresses, its cycle counter or cpuid.
	ignoresProcessor bool
}

const namePostgres = "PostgreSQL"

var programs memo[Program]

// FindPostgres returns the PostgreSQL in PATH, or else the newest one that a Linux distribution has installed.
func FindPostgres() (*Program, error) {
	return programs.get("postgres", func() (*Program, error) {
		binary, err := exec.LookPath("postgres")
		if err != nil {
			binary = newestOf(distributedPostgres...)
		}
		if binary == "" {
			return nil, errors.New("PostgreSQL is not installed: install the package postgresql, " +
				"or add the folder of the program postgres to PATH")
		}
		return inspectPostgres(binary)
	})
}

func inspectPostgres(binary string) (*Program, error) {
	binary, err := filepath.EvalSymlinks(binary) // initdb is beside it
	if err != nil {
		return nil, err
	}
	return inspect(&Program{Name: namePostgres, binary: binary, args: []string{"-D", "."}, ignoresProcessor: true}, 14)
}

func inspectRedis(binary string) (*Program, error) {
	args := []string{"--bind", "0.0.0.0", "--protected-mode", "no", "--save", "", "--jemalloc-bg-thread", "no"}
	return inspect(&Program{Name: "Redis", binary: binary, args: args, ignoresProcessor: true}, 7)
}

// FindRedis returns the Redis in PATH, or else Valkey.
func FindRedis() (*Program, error) {
	return programs.get("redis", func() (*Program, error) {
		for _, name := range []string{"redis-server", "valkey-server"} {
			if binary, err := exec.LookPath(name); err == nil {
				return inspectRedis(binary)
			}
		}
		return nil, errors.New("neither Redis nor Valkey is installed: install the package redis-server, " +
			"or add the folder of redis-server or valkey-server to PATH")
	})
}

// Find returns any other program, by its name in PATH or by a path, which starts at folder if it is relative.
func Find(name, folder string) (*Program, error) {
	if strings.Contains(name, "/") && !filepath.IsAbs(name) {
		name = filepath.Join(folder, name)
	}
	return programs.get("program "+name+" "+folder, func() (*Program, error) {
		binary, err := lookUp(name)
		if err != nil {
			return nil, err
		}
		content, err := os.ReadFile(binary)
		if err != nil {
			return nil, err
		}
		p := &Program{Name: filepath.Base(name), Version: digest(string(content)), binary: binary}
		if err := p.findInterpreter(content, folder); err != nil {
			return nil, err
		}
		return p, p.checkPreload()
	})
}

func lookUp(name string) (string, error) {
	binary, err := exec.LookPath(name)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return "", fmt.Errorf("%s is not executable: use chmod +x, or start its interpreter", name)
	case err != nil:
		return "", fmt.Errorf("%s is not installed: install it, or add its folder to PATH", name)
	}
	return binary, nil
}

// IsInstalled reports whether Find may find a program.
func IsInstalled(name, folder string) bool {
	if strings.Contains(name, "/") && !filepath.IsAbs(name) {
		name = filepath.Join(folder, name)
	}
	binary, err := exec.LookPath(name)
	if err != nil {
		return false
	}
	_, err = buildinfo.ReadFile(binary)
	return err != nil // It is not written in Go.
}

var versionPattern = regexp.MustCompile(`(\d+)(\.\d+)*(beta\d+|rc\d+|devel)?`)

// newestOf returns the file with the highest number in its path, or nothing.
func newestOf(patterns ...string) (newest string) {
	number := func(path string) int {
		n, _ := strconv.Atoi(regexp.MustCompile(`\d+`).FindString(path))
		return n
	}
	for _, pattern := range patterns {
		found, _ := filepath.Glob(pattern) // the pattern is valid
		newest = slices.MaxFunc(append(found, newest), func(a, b string) int { return number(a) - number(b) })
	}
	return newest
}

// inspect asks a known server for its version.
func inspect(p *Program, minMajor int) (*Program, error) {
	if err := p.checkPreload(); err != nil {
		return nil, err
	}
	printed, err := output(asGuest(exec.Command(p.binary, "--version"), "/"))
	if err != nil {
		return nil, err
	}
	if strings.HasPrefix(printed, "Valkey") {
		p.Name = "Valkey"
	}
	match := versionPattern.FindStringSubmatch(printed)
	if match == nil {
		return nil, fmt.Errorf("%s --version prints no version: %.100q", p.binary, printed)
	}
	p.Version = match[0]
	p.major, _ = strconv.Atoi(match[1]) // it has only digits
	if p.major < minMajor {
		return nil, fmt.Errorf("%s is %s %s: install version %d or later", p.binary, p.Name, p.Version, minMajor)
	}
	return p, nil
}

// checkPreload makes sure that the library is loaded into the program. The dynamic loader only warns if it is not, and
// the server would then open a real port.
func (p *Program) checkPreload() (err error) {
	p.binary, err = filepath.Abs(p.binary)
	if err != nil {
		return err
	}
	if reason := unsuitable(p.binary); reason != "" {
		return fmt.Errorf("%s cannot run as a node: %s", p.binary, reason)
	}
	p.library, err = library()
	if err != nil {
		return err
	}
	probe := p.command("/", nil)
	probe.Env = append(probe.Env, "LD_TRACE_LOADED_OBJECTS=1") // as ldd does: the program itself does not run
	loaded, err := output(probe)
	switch {
	case errors.Is(err, fs.ErrPermission) && isRoot():
		return fmt.Errorf("under root, servers run as the user nobody, who cannot run %s: install it in a folder "+
			"that all users can read", p.binary)
	case err != nil:
		return err
	case !strings.Contains(loaded, p.library+" (0x"):
		return fmt.Errorf("%s does not load %s: set TMPDIR to a folder from which programs may run\n%s",
			p.binary, p.library, strings.TrimSpace(loaded))
	}
	return nil
}

// unsuitable returns why no library can control a program, or nothing.
func unsuitable(binary string) string {
	file, err := elf.Open(binary)
	if err != nil {
		return "it is no program for Linux, and no script that begins with #!"
	}
	defer func() { _ = file.Close() }()      // it was only read
	libraries, _ := file.ImportedLibraries() // a static program has none
	info, err := os.Stat(binary)
	switch {
	case file.Section(".go.buildinfo") != nil:
		return "it is written in Go; use Start with its package"
	case !slices.Contains(libraries, "libc.so.6"):
		return "it is not linked dynamically with glibc"
	case err == nil && info.Mode()&(fs.ModeSetuid|fs.ModeSetgid) != 0:
		return "it is a set-user-ID or set-group-ID program"
	}
	return ""
}

func (p *Program) command(folder string, args []string) *exec.Cmd {
	command := asGuest(exec.Command(p.binary, slices.Concat(p.args, args)...), folder)
	command.Env = append(command.Env, "LD_PRELOAD="+p.library)
	if p.Name == NameMySQL { // See trap/spins.c.
		command.Env = append(command.Env, "WINDTUNNEL_SPINS=1")
	}
	if own := filepath.Dir(p.binary); own != "/usr/bin" && own != "/bin" { // It may start the programs beside it.
		command.Env = append(command.Env, "PATH="+own+":"+guestPath)
	}
	return command
}
