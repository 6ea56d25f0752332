package journey

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// The bounds of Settings.
const (
	MaxInstances = 4
	MaxCopies    = 4
	MaxOrders    = 10_000
)

// DefaultOrders is the default of Settings.Orders.
const DefaultOrders = 500

// Settings has the arguments of windtunnel races that decide what a group does. Failure files keep them.
type Settings struct {
	File    string   `json:"file"`    // File is the job file, relative to the working folder.
	Program string   `json:"program"` // Program is the folder of a main package, or an installed program.
	Args    []string `json:"args,omitempty"`
	Files   []string `json:"files,omitempty"` // the files that a Go service sees in place of the working folder
	// Nodes has programs that the service calls, each as HOST=FOLDER. A HOST alone responds with 200.
	Nodes     []string `json:"nodes,omitempty"`
	Instances int      `json:"instances"` // how many instances of the service run
	// Ignore has the tables, columns, calls to other hosts and Redis keys that are not compared with the serial orders.
	// A Redis key begins with RedisPrefix.
	Ignore []string `json:"ignore,omitempty"`
	// Quiet is how long the data must stay unchanged before it is compared; 0 selects the default.
	Quiet     time.Duration `json:"quiet_ns,omitempty"`
	Responses bool          `json:"responses,omitempty"` // Responses makes a run fail even if only responses differ.
	// MailTLS says that the built-in fake mail servers offer TLS. Failure files without it were recorded when they did
	// not.
	MailTLS bool `json:"mail_tls,omitempty"`

	// These settings decide only which groups and runs there are, so failure files omit them.
	Orders     int      `json:"-"` // A group gets at most this many orders of its statements.
	Copies     int      `json:"-"` // A step is sent this many times at once.
	Idempotent []string `json:"-"` // The steps with these IDs are repeated under faults.
}

// In Settings.Ignore, RedisPrefix marks a Redis key. StepPrefix marks a step that is left out of Group.Reads, the steps
// that are sent after a group to observe the service's in-memory state.
const RedisPrefix, StepPrefix = "redis:", "step:"

// Validate returns an error that names the flag with a wrong value.
func (s Settings) Validate() error {
	switch {
	case s.Program == "":
		return errors.New("the service is missing: end with -- and its Go package or its command, as in -- ./cmd/shop")
	case s.Instances < 1 || s.Instances > MaxInstances:
		return fmt.Errorf("--instances is %d, must be 1 to %d", s.Instances, MaxInstances)
	case s.Copies < 2 || s.Copies > MaxCopies:
		return fmt.Errorf("--copies is %d, must be 2 to %d", s.Copies, MaxCopies)
	case s.Orders < 0 || s.Orders > MaxOrders:
		return fmt.Errorf("--orders is %d, must be 0 to %d", s.Orders, MaxOrders)
	case s.Quiet < 0 || s.Quiet > 24*time.Hour:
		return fmt.Errorf("--quiet-period is %v, must be 0 to 24h", s.Quiet)
	}
	hosts := map[string]bool{}
	for _, node := range s.Nodes {
		host, folder, hasProgram := strings.Cut(node, "=")
		if !nodeHost.MatchString(host) || hasProgram && folder == "" || hosts[host] {
			return fmt.Errorf("--node is %q, must be a host of its own that ends in .test, alone or with a Go "+
				"package or a script, as in payments.test=./cmd/fakepay", node)
		}
		hosts[host] = true
	}
	return nil
}

// ValidateSteps returns an error if a flag names a step that the journeys lack.
func (s Settings) ValidateSteps(journeys Journeys) error {
	var ids []string
	for _, j := range journeys {
		for _, step := range j.Steps {
			ids = append(ids, step.ID)
		}
	}
	const unknown = "%s: there is no step %q, only %s"
	for _, id := range s.Idempotent {
		if !slices.Contains(ids, id) {
			return fmt.Errorf(unknown, "--idempotent", id, strings.Join(ids, ", "))
		}
	}
	for _, name := range s.Ignore {
		if id, isStep := strings.CutPrefix(name, StepPrefix); isStep && !slices.Contains(ids, id) {
			return fmt.Errorf(unknown, "--ignore", id, strings.Join(ids, ", "))
		}
	}
	return nil
}

var nodeHost = regexp.MustCompile(`^[a-z0-9-]{1,58}\.test$`)

// Programs returns the program of the service and the programs of its nodes.
func (s Settings) Programs() []string {
	folders := []string{s.Program}
	for _, node := range s.Nodes {
		if _, folder, ok := strings.Cut(node, "="); ok {
			folders = append(folders, folder)
		}
	}
	return folders
}

// Hosts returns the hosts of the nodes.
func (s Settings) Hosts() (hosts []string) {
	for _, node := range s.Nodes {
		host, _, _ := strings.Cut(node, "=")
		hosts = append(hosts, host)
	}
	return hosts
}

// IsBuiltIn reports whether a host is a node without a program.
func (s Settings) IsBuiltIn(host string) bool { return slices.Contains(s.Nodes, host) }

// ComparedHosts returns the hosts that are not ignored as a whole.
func (s Settings) ComparedHosts() []string {
	return slices.DeleteFunc(s.Hosts(), func(host string) bool { return slices.Contains(s.Ignore, host) })
}

// NamesStandIn reports whether an element of Ignore is the host of a node, alone or with a path.
func (s Settings) NamesStandIn(ignored string) bool {
	host, _, _ := strings.Cut(ignored, "/")
	return slices.Contains(s.Hosts(), host)
}

// Flags returns the flags that give these settings, without the file and the service.
func (s Settings) Flags() (flags []string) {
	add := func(name string, values ...string) {
		for _, value := range values {
			flags = append(flags, "--"+name+"="+value)
		}
	}
	add("files", s.Files...)
	add("node", s.Nodes...)
	add("ignore", s.Ignore...)
	add("idempotent", s.Idempotent...)
	if s.Instances != 1 {
		add("instances", fmt.Sprint(s.Instances))
	}
	if s.Copies != 2 {
		add("copies", fmt.Sprint(s.Copies))
	}
	if s.Orders != DefaultOrders {
		add("orders", fmt.Sprint(s.Orders))
	}
	if s.Quiet != 0 {
		add("quiet-period", s.Quiet.String())
	}
	if s.Responses {
		flags = append(flags, "--responses")
	}
	return flags
}

// Name returns the name of the job file as it appears in the scenario names of its groups.
func (s Settings) Name() string {
	name, _, _ := strings.Cut(s.File[strings.LastIndexByte(s.File, '/')+1:], ".")
	return uniqueID(name, map[string]bool{})
}

// Recorded is what a failure file needs to run its group again.
type Recorded struct {
	Settings
	Group Group `json:"group"`
}

// RecordedIn returns the settings and the group that a failure file has recorded.
func RecordedIn(file explore.File) (Recorded, error) {
	r := Recorded{Settings: Settings{Copies: 2}}
	err := settings.Decode(settings.Read(file.Config).Races, &r)
	if err == nil {
		err = r.Validate()
	}
	if err == nil && len(r.Group.Steps) == 0 {
		err = errors.New("it has no group")
	}
	if err != nil {
		return r, fmt.Errorf(`its setting "races" is damaged: %w`, err)
	}
	return r, nil
}
