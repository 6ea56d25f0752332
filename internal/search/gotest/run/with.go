package run

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/simlib/db"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// With says which servers unmodified tests find on localhost. Its fields have the values of the flags of windtunnel
// test, and failure files keep them.
type With struct {
	Servers []string `json:"servers"`         // "redis", "postgres://ann@localhost:5433/shop", "postgres,docker"
	Env     []string `json:"env,omitempty"`   // NAME=VALUE, or NAME for a variable of this process
	Setup   string   `json:"setup,omitempty"` // the command that prepares the servers
	// Folder is where Setup runs. In a failure file it is relative to the package; empty: the working folder.
	Folder  string   `json:"folder,omitempty"`
	Disturb []string `json:"disturb,omitempty"` // the faults to inject, as keys of faultKinds
}

// faultKinds has the faults that local servers can have, by the names of package sim/cluster.
var faultKinds = map[string]sim.FaultKind{
	"cuts": sim.FaultCut, "slow-links": sim.FaultSlowLink, "pauses": sim.FaultPause, "crashes": sim.FaultCrash,
}

// IsSet reports whether there are servers.
func (w With) IsSet() bool { return len(w.Servers) > 0 }

// dockerServer is the value of --with for the simulated Docker.
const dockerServer = "docker"

// sqliteScheme begins the value of --with that names the SQLite file of a service.
const sqliteScheme = "sqlite:"

// values returns the servers one by one. Names may be separated by commas, but a URL may have one itself.
func (w With) values() (all []string) {
	for _, text := range w.Servers {
		if strings.Contains(text, ":") {
			all = append(all, expand(text))
		} else {
			all = append(all, strings.Split(text, ",")...)
		}
	}
	return all
}

func (w With) hasDocker() bool { return slices.Contains(w.values(), dockerServer) }

// Validate returns an error that names the flag with a wrong value.
func (w With) Validate() error {
	if !w.IsSet() && (len(w.Env)+len(w.Disturb) > 0 || w.Setup != "") {
		return errors.New("--env, --setup and --disturb need --with postgres, mysql, redis or docker")
	}
	if _, err := Expand(append([]string{w.Setup}, w.Servers...)...); err != nil {
		return err
	}
	for _, name := range w.Disturb {
		if _, known := faultKinds[name]; !known {
			return fmt.Errorf("--disturb: there is no fault %q: use %s", name,
				strings.Join(slices.Sorted(maps.Keys(faultKinds)), ", "))
		}
	}
	for _, variable := range w.Env {
		if err := checkVariable(variable); err != nil {
			return fmt.Errorf("--env: %w", err)
		}
	}
	servers, err := w.servers()
	if err == nil && len(servers) == 0 && w.Setup != "" {
		return errors.New(
			"--setup needs --with postgres, mysql or redis: a container starts with what its test gives it")
	}
	return err
}

var (
	variableName  = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)
	controlled    = regexp.MustCompile(`^(TMPDIR|GOMAXPROCS|GODEBUG|GORACE|GOTRACEBACK|WINDTUNNEL_.*)$`)
	dockerSetting = regexp.MustCompile(`^(DOCKER|TESTCONTAINERS|RYUK)_`)
	sqlName       = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_.-]{0,62}$`)
)

func checkVariable(variable string) error {
	name, _, hasValue := strings.Cut(variable, "=")
	_, inherited := os.LookupEnv(name)
	switch {
	case !variableName.MatchString(name): // Do not print the name: it may be a misplaced secret.
		return errors.New("a name must have only letters, digits and underscores: write NAME=VALUE or NAME")
	case controlled.MatchString(name):
		return fmt.Errorf("%s cannot be set: the simulation controls this variable", name)
	case !hasValue && !inherited:
		return fmt.Errorf("%s is not set in the environment: export it, or write %s=VALUE", name, name)
	}
	return nil
}

// maxServers limits the servers of --with. Only a fixed number of localhost ports can lead to simulated nodes (see
// shm.Local), and some must be left for containers.
const maxServers = 8

// servers returns a server for each port, without Docker. The first server of a kind is named after the kind, and later
// servers also have their port in their name.
func (w With) servers() ([]nodes.LocalServer, error) {
	var all []nodes.LocalServer
	for _, text := range w.values() {
		if text == dockerServer {
			continue
		}
		s, err := parseServer(text)
		if err != nil {
			return nil, fmt.Errorf("--with: %w", err)
		}
		if s.Port == nodes.DockerPort && w.hasDocker() {
			return nil, fmt.Errorf("--with: the simulated Docker has port %d: give %s another", s.Port, s.Kind)
		}
		if slices.ContainsFunc(all, func(other nodes.LocalServer) bool { return other.Kind == s.Kind }) {
			s.Name += "-" + strconv.Itoa(s.Port)
		}
		switch i := slices.IndexFunc(all, func(other nodes.LocalServer) bool { return other.Port == s.Port }); {
		case i < 0:
			all = append(all, s)
		case s.IsSQLite():
			return nil, errors.New("--with: only one file of SQLite is compared: search them one after the other")
		case all[i].Kind != s.Kind || all[i].Password != s.Password:
			return nil, fmt.Errorf("--with: two different servers have port %d: give one of them another", s.Port)
		case slices.ContainsFunc(all[i].Logins, func(l dbwire.Login) bool {
			return l.User == s.Logins[0].User && l.Password != s.Logins[0].Password
		}):
			return nil, fmt.Errorf("--with: the user %s has two passwords: give it the same in each URL",
				s.Logins[0].User)
		default:
			all[i].Logins = append(all[i].Logins, s.Logins...)
		}
	}
	if len(all) > maxServers {
		return nil, fmt.Errorf("--with: there are %d servers, must be at most %d", len(all), maxServers)
	}
	return all, nil
}

// unknownServerError says why a value of --with names no server.
type unknownServerError string

func (e unknownServerError) Error() string { return e.withAllowedValues(dockerServer) }

// withAllowedValues returns the message with the allowed values. own is the allowed value that depends on the command,
// such as "docker" for windtunnel test.
func (e unknownServerError) withAllowedValues(own string) string {
	return string(e) + ": use postgres, mysql, redis, " + own +
		", or a URL such as postgres://USER@localhost:PORT/DATABASE"
}

// parseServer reads the name of a server, or the URL that a client has for it. It ignores the URL's query, which only
// configures the client.
func parseServer(text string) (s nodes.LocalServer, err error) {
	if scheme, file, _ := strings.Cut(text, ":"); strings.TrimSuffix(strings.ToLower(scheme), "3")+":" == sqliteScheme {
		return parseSQLite(file)
	}
	u := &url.URL{Scheme: text}
	if strings.Contains(text, ":") {
		if u, err = url.Parse(text); err != nil || u.Opaque != "" { // Do not return err: it shows the password.
			return s, unknownServerError("the value is neither a server nor a URL")
		}
	}
	d := databaseOf(u)
	if d.Kind == "" {
		return s, unknownServerError(fmt.Sprintf("there is no server %q", u.Scheme))
	}
	login, err := d.LoginOf(u)
	if err != nil {
		return s, err
	}
	s = nodes.LocalServer{Name: string(d.Kind), Kind: d.Kind, Port: d.Port, Password: login.Password}
	if d.SQL {
		s.Logins, s.Password = []dbwire.Login{login}, ""
		for _, name := range []string{login.User, login.Database} {
			if !sqlName.MatchString(name) {
				return s, fmt.Errorf("the name %q must have up to 63 letters, digits and any of . - _", name)
			}
		}
	}
	if !slices.Contains([]string{"", "localhost", "127.0.0.1", "::1"}, u.Hostname()) {
		return s, fmt.Errorf("the host is %q, must be localhost: the server is simulated", u.Hostname())
	}
	if u.Port() != "" {
		if s.Port, err = strconv.Atoi(u.Port()); err != nil || s.Port < 1024 || s.Port > 65535 {
			return s, fmt.Errorf("the port is %s, must be 1024 to 65535", u.Port())
		}
	}
	return s, nil
}

// parseSQLite reads a path, which may be in a driver's URL. If the path is empty, the search only tells the user which
// file to name.
func parseSQLite(file string) (s nodes.LocalServer, _ error) {
	file, options, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(file, "file:"), "//"), "?")
	if strings.Contains(file, ":memory:") || strings.Contains(options, "mode=memory") {
		return s, errors.New("a database in memory cannot be read: configure the service with a file, and name that")
	}
	const kind = control.SQLite
	return nodes.LocalServer{Name: string(kind), Kind: kind, Port: control.SQLitePort, File: file}, nil
}

func databaseOf(u *url.URL) *dbwire.Database {
	return db.Find(func(d *dbwire.Database) bool { return slices.Contains(d.Schemes, u.Scheme) })
}

// withoutUnusedPasswords returns w without the passwords of those servers that accept any password.
func (w With) withoutUnusedPasswords() With {
	w.Servers = slices.Clone(w.Servers)
	for i, text := range w.Servers {
		if u, err := url.Parse(text); err == nil && databaseOf(u).AnyPassword {
			if u.User != nil {
				u.User = url.User(u.User.Username())
			}
			u.RawQuery = ""
			w.Servers[i] = u.String()
		}
	}
	return w
}

// environ returns env with the variables that lead clients to the simulated servers. It drops the user's variables for
// libpq and Docker, which describe real servers.
func (w With) environ(env []string, servers []nodes.LocalServer) []string {
	env = slices.Clone(env)
	for _, d := range db.All {
		if i := slices.IndexFunc(servers, func(s nodes.LocalServer) bool { return s.Kind == d.Kind }); i >= 0 {
			env = d.Environ(env, servers[i].Port, servers[i].Logins)
		}
	}
	if w.hasDocker() {
		// Hide the user's Docker configuration, so that no client runs a credential helper or follows a context to a
		// real engine. Ryuk, the reaper of testcontainers, would only cost time: containers end with the run.
		env = append(slices.DeleteFunc(env, dockerSetting.MatchString),
			"DOCKER_HOST=tcp://127.0.0.1:"+strconv.Itoa(nodes.DockerPort), "DOCKER_CONFIG=/nonexistent",
			"TESTCONTAINERS_RYUK_DISABLED=true")
	}
	for _, variable := range w.Env {
		if !strings.Contains(variable, "=") {
			variable += "=" + os.Getenv(variable)
		}
		env = append(env, variable)
	}
	return env
}

// Flags returns w for a command line, without its secrets. Each flag has a space before it.
func (w With) Flags() string {
	var text strings.Builder
	add := func(name string, values ...string) {
		for _, value := range values {
			if value != "" {
				text.WriteString(" --" + name + "=" + textfmt.ShellQuote(value))
			}
		}
	}
	w, _ = w.withoutSecrets()
	add("with", w.Servers...)
	add("env", w.Env...)
	add("setup", w.Setup)
	add("disturb", strings.Join(w.Disturb, ","))
	return text.String()
}

// RecordedServers returns the servers with which a failure was recorded. If it had none, w.IsSet is false.
func RecordedServers(file explore.File) (w With, err error) {
	if stored := settings.Read(file.Config).With; stored != "" {
		if err := settings.Decode(stored, &w); err != nil {
			return With{}, fmt.Errorf(`its setting "with" is damaged: %w`, err)
		}
	}
	return w, nil
}
