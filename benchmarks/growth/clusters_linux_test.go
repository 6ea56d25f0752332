package growth

import (
	"testing"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func clusterRows() []row {
	return []row{
		{"cluster/nodes", 6, searched("clusters", "Nodes")},
		{"cluster/requests", 300, searched("clusters", "Requests")},
		{"cluster/restarts", 4, searched("clusters", "Restarts")},
		{"cluster/files", 150, searched("clusters", "Files")},
		{"cluster/file-bytes", 4 << 20, searched("clusters", "FileBytes")},
		{"cluster/workload-seconds", 5, searched("clusters", "Workload")},
		{"cluster/postgres-statements", 30, withServer(need.Postgres, "clusters", "Postgres")},
		{"cluster/mysql-statements", 100, withServer(need.MySQL, "clusters", "MySQL")},
		{"with/redis-commands", 500, withServer(need.Redis, "searched", "Redis", "--with=redis")},
		{"with/containers", 6, withServer(need.Redis, "searched", "Containers", "--with=docker")},
	}
}

// withServer is like searched, for a test that needs an installed server. A first search prepares the server's data.
func withServer(needs func(testing.TB), folder, test string, args ...string) func(*sample) {
	return func(s *sample) {
		needs(s)
		if s.n == 1 {
			s.search(folder, test, args...).exits(0)
		}
		s.search(folder, test, args...).measure(0)
	}
}
