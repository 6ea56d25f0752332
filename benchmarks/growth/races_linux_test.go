package growth

import (
	"fmt"
	"os"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func racesRows() []row {
	const oneGroup = "--run=^s0,s0$"
	return []row{
		{"races/steps", 20, func(s *sample) { s.races(s.n, 1, s.n, oneGroup) }},
		{"races/pairs", 2, func(s *sample) { s.races(s.n, 1, s.n) }},
		{"races/statements", 200, func(s *sample) { s.races(1, s.n, 1) }},
		{"races/rows", 10_000, func(s *sample) { s.races(1, 1, s.n) }},
		{"races/sqlite-rows", 25_000, racesOnSQLite},
	}
}

// races measures the search of a correct service. Each step locks a row of its own, reads it, and updates it.
func (s *sample) races(steps, reads, rows int, args ...string) {
	need.Postgres(s)
	source, err := os.ReadFile("testdata/service/main.go")
	require.NoError(s, err)
	s.writeText("go.mod", goMod)
	s.writeText("main.go", string(source))
	s.write("journey.yaml", "name: growth\ntarget: http://localhost:8080\nworkflows:\n- name: all\n  steps:\n", steps,
		fmt.Sprintf("  - {name: s%%[1]d, http: {method: POST, url: '/?id=%%[1]d&reads=%d'}}\n", reads), "")
	setup := fmt.Sprintf(`psql -qc "CREATE TABLE a (id int PRIMARY KEY, n int);
		INSERT INTO a SELECT id, 0 FROM generate_series(0, %d) id"`, rows)
	flags := append([]string{
		"races", "journey.yaml", "--with=postgres", "--setup", setup, "--seed=1", "--seeds=1", "--for=10m",
		"--parallel=1",
	}, args...)
	s.windtunnel(append(flags, "--", ".")...).measure(0)
}

// racesOnSQLite measures the search of a correct service in Python, whose one step updates one of n rows.
func racesOnSQLite(s *sample) {
	need.CC(s)
	need.Program(s, "python3")
	source, err := os.ReadFile("testdata/service/service.py")
	require.NoError(s, err)
	s.writeText("service.py", string(source))
	s.writeText("journey.yaml", "name: growth\ntarget: http://localhost:8080\nworkflows:\n"+
		"- {name: all, steps: [{name: s0, http: {method: POST, url: /}}]}\n")
	s.windtunnel("races", "journey.yaml", "--with=sqlite:app.db", fmt.Sprint("--setup=python3 service.py ", s.n),
		"--seed=1", "--seeds=1", "--for=10m", "--parallel=1", "--", "python3", "service.py").measure(0)
}
