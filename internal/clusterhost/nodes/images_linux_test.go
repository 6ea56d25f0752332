package nodes

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/clusterhost/dockerapi"
	"github.com/windtunnel/windtunnel/internal/clusterhost/guest"
)

func TestTheTagChoosesAmongInstalledVersions(t *testing.T) {
	installed := []*guest.Program{
		{Name: "PostgreSQL", Version: "17.2"}, {Name: "PostgreSQL", Version: "15.18"},
		{Name: "PostgreSQL", Version: "15.4"}, {Name: "Redis", Version: "7.0.15"}, {Name: "Redis", Version: "7.4.1"},
	}
	for _, c := range []struct {
		product       dockerapi.Product
		version, want string
		matches       bool
	}{
		{dockerapi.Postgres, "", "17.2", true},
		{dockerapi.Postgres, "15", "15.18", true},
		{dockerapi.Postgres, "16", "17.2", false},
		{dockerapi.Postgres, "9", "15.4", false},
		{dockerapi.Postgres, "18", "17.2", false},
		{dockerapi.Redis, "7", "7.4.1", true},
		{dockerapi.Redis, "7.0", "7.0.15", true},
		{dockerapi.Redis, "7.2", "7.4.1", false},
		{dockerapi.Valkey, "7", "7.4.1", false},
	} {
		l := &Local{images: &images{installed: installed}}
		for run := range 2 {
			p, err := l.images.choose(dockerapi.Image{Product: c.product, Version: c.version})
			require.NoError(t, err)
			require.Equal(t, c.want, p.Version, c)
			require.Equal(t, !c.matches && run == 0, len(l.Notices()) == 1, "a mismatch is said once: %v", c)
		}
	}
	_, err := (&images{}).choose(dockerapi.Image{Name: "redis:7", Product: dockerapi.Redis, Version: "7"})
	require.Equal(t, dockerapi.Refusal("the image redis:7 (install Redis 7, or add its folder to PATH)"), err)
}
