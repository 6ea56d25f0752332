package steps_test

import (
	"fmt"
	"io"
	nethttp "net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/http"
	"github.com/windtunnel/windtunnel/core/load/rows"
	"github.com/windtunnel/windtunnel/core/load/steps"
)

// requestsOf runs each part of a plan on a worker of its own, and returns the requests that the target received,
// sorted. Each request names the account that was used.
func requestsOf(t *testing.T, parts []load.Plan, iteration load.Iteration) (received []string) {
	t.Helper()
	var mu sync.Mutex
	server := httptest.NewServer(nethttp.HandlerFunc(func(w nethttp.ResponseWriter, r *nethttp.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		received = append(received, fmt.Sprintf("%s %s %s", r.Method, r.URL.Path, body))
		fmt.Fprintf(w, `{"token": "token of %s"}`, body)
	}))
	defer server.Close()
	target := load.Target{Method: "GET", URL: server.URL, Timeout: 10 * time.Second, Iteration: &iteration}
	iteration.Steps = slices.Clone(iteration.Steps)
	for i := range iteration.Steps {
		step := &iteration.Steps[i].Target
		step.URL, step.Timeout = server.URL+step.URL, target.Timeout
	}
	engine, err := steps.New(http.Config{})
	require.NoError(t, err)
	var workers sync.WaitGroup
	for _, part := range parts {
		workers.Go(func() {
			var tally load.Tally
			run := load.Assignment{Plan: part, Target: target}
			if err := engine.Run(t.Context(), realClockEnv{booted: time.Now()}, run, &tally); err != nil {
				t.Error(err)
			}
		})
	}
	workers.Wait()
	slices.Sort(received)
	return received
}

// The number of workers must not matter: the target gets the same requests, with the same rows and accounts.
func TestOnePlanIsTheSameOnAnyNumberOfWorkers(t *testing.T) {
	names := make([][]string, 12)
	for i := range names {
		names[i] = []string{fmt.Sprintf("user-%02d", i)}
	}
	table, err := rows.Pack([]string{"name"}, names, nil)
	require.NoError(t, err)
	login := load.Target{Method: "POST", URL: "/login", Body: []byte("${name}")}
	login.Provide = []load.Provide{{Name: "token", Pointer: "/token"}} // extracts a value from the response
	item := load.Target{Method: "POST", URL: "/item", Body: []byte("${name} with ${token}")}
	// The variants of an iteration: each logs in every time, once logs in once for each user, made sends generated
	// values, and shuffled takes the rows in a random order.
	each := load.Iteration{Rows: table, Steps: []load.Step{
		{Name: "login", Target: login}, {Name: "item", Target: item},
	}}
	once := each
	once.Steps = slices.Clone(each.Steps)
	once.Steps[0].Once = true
	made := each
	made.Generated = true
	made.Defined = []load.Value{{Name: "item", Value: "${random.int(1,9999)}"}, {Name: "id", Value: "${item}-${uuid}"}}
	made.Steps = []load.Step{
		{Name: "order", Target: load.Target{Method: "POST", URL: "/${item}", Body: []byte("${id} ${counter}")}},
		{Name: "pay", Target: load.Target{Method: "POST", URL: "/${item}", Body: []byte("${uuid} ${uuid()}")}},
	}
	shuffled := each
	shuffled.Rows.Order = rows.Shuffled

	rate := load.Plan{Rate: load.PerSecond(2000), Duration: 10 * time.Millisecond}
	few := load.Plan{Rate: load.PerSecond(200), Duration: rate.Duration}
	mixed, err := rate.Mix([]uint32{3, 2})
	require.NoError(t, err)
	random := rate
	random.Seed = 7
	users := load.WithUsers(load.Stage{From: 7, To: 7, For: time.Minute})
	users.Iterations = 3
	for name, run := range map[string]struct {
		plan      load.Plan
		iteration load.Iteration
	}{
		"a rate":                         {rate, each},
		"a rate, rows in a random order": {rate, shuffled},
		"a rate, at random instants":     {random, each},
		"a rate that workflows share":    {mixed[1], each},
		"generated values":               {rate, made},
		"generated values of users":      {users, made},
		"users, with a row an iteration": {users, each},
		"users, who keep their account":  {users, once},
		"users, rows in a random order":  {users, shuffled},
		"fewer arrivals than workers":    {few, each},
	} {
		t.Run(name, func(t *testing.T) {
			want := requestsOf(t, []load.Plan{run.plan}, run.iteration)
			require.NotEmpty(t, want)
			for _, cores := range [][]uint32{{1, 1}, {5, 1}, {1, 2, 4}} {
				parts, err := run.plan.Split(cores)
				require.NoError(t, err)
				parts = slices.DeleteFunc(parts, func(p load.Plan) bool { return p.Arrivals() == 0 })
				require.Equal(t, want, requestsOf(t, parts, run.iteration), "on workers with %v cores", cores)
			}
		})
	}
}

// Two steps may provide the same name, such as a token that the second step renews.
func TestTheLatestValueOfANameIsUsedUnlessItsStepIsNamed(t *testing.T) {
	provide := []load.Provide{{Name: "token", Pointer: "/token"}}
	iteration := load.Iteration{Steps: []load.Step{
		{Name: "login", Target: load.Target{Method: "POST", URL: "/1", Body: []byte("login"), Provide: provide}},
		{Name: "renew", Target: load.Target{Method: "POST", URL: "/2", Body: []byte("${token}"), Provide: provide}},
		{Name: "use", Target: load.Target{Method: "POST", URL: "/3", Body: []byte("${token}, ${login.token}")}},
	}}
	plan := load.Plan{Rate: load.PerSecond(100), Duration: 10 * time.Millisecond}
	require.Equal(t, []string{
		"POST /1 login", "POST /2 token of login", "POST /3 token of token of login, token of login",
	}, requestsOf(t, []load.Plan{plan}, iteration))
}

// A later step may refer to a value as ${id} or as ${login.id}. Either way, that step is not sent if the value is
// missing.
func TestAValueIsNeededByEitherOfItsNames(t *testing.T) {
	for _, name := range []string{"id", "login.id"} {
		provide := []load.Provide{{Name: "id", Pointer: "/none"}}
		iteration := load.Iteration{Steps: []load.Step{
			{Name: "login", Target: load.Target{Method: "POST", URL: "/1", Body: []byte("login"), Provide: provide}},
			{Name: "use", Target: load.Target{Method: "POST", URL: "/2", Body: []byte("${" + name + "}")}},
		}}
		require.True(t, iteration.NeededAfter(0, "id"), name)
		plan := load.Plan{Rate: load.PerSecond(100), Duration: 10 * time.Millisecond}
		require.Equal(t, []string{"POST /1 login"}, requestsOf(t, []load.Plan{plan}, iteration), name)
	}
}
