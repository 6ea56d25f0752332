package nodes

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/dockerapi"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/guest"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/servers"
	"github.com/windtunnel/windtunnel/internal/simlib/db"
)

// The tag of a Docker image, such as 15 in postgres:15, selects one of the installed versions of the server.
func TestTheTagChoosesAmongInstalledVersions(t *testing.T) {
	pg := &dockerapi.Product{Name: "PostgreSQL", Database: db.Of(control.Postgres)}
	redis := &dockerapi.Product{Name: "Redis", Database: db.Of(control.Redis)}
	valkey := &dockerapi.Product{Name: "Valkey", Database: redis.Database}
	of := func(p *dockerapi.Product, version string) *servers.Server {
		return &servers.Server{Kind: p.Kind, Program: &guest.Program{Name: p.Name, Version: version}}
	}
	installed := []*servers.Server{
		of(pg, "17.2"), of(pg, "15.18"), of(pg, "15.4"), of(redis, "7.0.15"), of(redis, "7.4.1"),
	}
	for _, c := range []struct {
		product       *dockerapi.Product
		version, want string
		matches       bool // an installed server fits the image; if none does, a notice is expected
	}{
		{pg, "", "17.2", true},
		{pg, "15", "15.18", true},
		{pg, "16", "17.2", false},
		{pg, "9", "15.4", false},
		{pg, "18", "17.2", false},
		{redis, "7", "7.4.1", true},
		{redis, "7.0", "7.0.15", true},
		{redis, "7.2", "7.4.1", false},
		{valkey, "7", "7.4.1", false},
	} {
		l := &Local{images: &images{installed: installed}}
		for run := range 2 {
			p, err := l.images.choose(dockerapi.Image{Product: c.product, Version: c.version})
			require.NoError(t, err)
			require.Equal(t, c.want, p.Version, c)
			require.Equal(t, !c.matches && run == 0, len(l.Notices()) == 1, "a mismatch is reported once: %v", c)
		}
	}
	_, err := (&images{}).choose(dockerapi.Image{Name: "redis:7", Product: redis, Version: "7"})
	require.Equal(t, dockerapi.Refusal("the image redis:7 (install Redis 7, or add its folder to PATH)"), err)
}
