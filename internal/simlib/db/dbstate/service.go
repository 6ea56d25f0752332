package dbstate

import (
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

// Service describes the servers whose data is compared, for one start of the web service under test.
type Service struct {
	SQL      Server        // Its Node is empty if the service has only Redis.
	Redis    []Server      // without replicas and Sentinels
	StandIns []Server      // Fakes of external hosts. Their field Ignored has patterns for the HOST/PATH of calls.
	Quiet    time.Duration // how long the data must stay unchanged before it is read, if the user has set that, or 0
	// Disturbed has the nodes that may crash while requests are retried. If it is nil, all nodes may crash.
	Disturbed []string
}

// MainDatabase returns the node of the SQL database, or else the node of the first Redis.
func (s Service) MainDatabase() string {
	if s.SQL.Node == "" {
		return s.Redis[0].Node
	}
	return s.SQL.Node
}

// Server is a node whose data is compared.
type Server struct {
	Node       string
	Kind       control.GuestKind
	Database   string
	Args       []string // of Redis
	Ignored    []string // patterns of tables, columns or keys
	HasMailbox bool     // whether the node is a stand-in with a standin.MailboxFile
}

func (s Server) address(port int) string { return net.JoinHostPort(s.Node, strconv.Itoa(port)) }

// CrashSafeNodes returns the value of Service.Disturbed for the nodes of a cluster. It spares a Redis that does not
// sync each write: the keys that a crash takes from it are no fault of the service.
func CrashSafeNodes(nodes []string, redisServers []Server) []string {
	surviving := slices.DeleteFunc(slices.Clone(nodes), func(name string) bool {
		return slices.ContainsFunc(redisServers, func(s Server) bool {
			args := strings.Join(s.Args, " ")
			return s.Node == name &&
				(!strings.Contains(args, "--appendonly yes") || !strings.Contains(args, "--appendfsync always"))
		})
	})
	if len(surviving) == len(nodes) {
		return nil
	}
	return surviving
}

// nameFilter matches the names that were passed to Ignore.
type nameFilter struct {
	patterns []string
	compiled []*regexp.Regexp
	used     []bool // for each pattern, whether it has matched a name
}

func newNameFilter(patterns []string) nameFilter {
	f := nameFilter{patterns: patterns, used: make([]bool, len(patterns))}
	for _, pattern := range patterns {
		expression := strings.ReplaceAll(regexp.QuoteMeta(strings.ToValidUTF8(pattern, "*")), `\*`, ".*")
		f.compiled = append(f.compiled, regexp.MustCompile("(?s)^"+expression+"$"))
	}
	return f
}

func (f nameFilter) matches(name string) (found bool) {
	for i, pattern := range f.compiled {
		if pattern.MatchString(name) {
			found, f.used[i] = true, true
		}
	}
	return found
}

// UnmatchedIgnore returns an ignored pattern that has matched no table or column so far, or "".
func (r *Reader) UnmatchedIgnore() string {
	if i := slices.Index(r.ignored.used, false); i >= 0 {
		return r.ignored.patterns[i]
	}
	return ""
}
