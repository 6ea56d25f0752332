package rpchttp_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/rpc/rpchttp"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
	"github.com/windtunnel/windtunnel/transport"
)

// boot starts a node that can make calls, and that serves the handler unless it is nil.
func boot(t require.TestingT, env core.Env, address string, handler http.Handler) *rpc.Node {
	endpoint, err := env.Listen("tcp", address)
	require.NoError(t, err)
	node, err := rpc.New(env, endpoint, rpc.Config{})
	require.NoError(t, err)
	if handler != nil {
		rpchttp.Serve(node, handler)
	}
	env.Go("rpc", func() { _ = node.Serve(env.Context()) })
	return node
}

// shop is ordinary net/http code. An order reads and writes the stock in two steps, with a pause between them.
type shop struct {
	stock int
	pause func()
}

func (s *shop) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /stock", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, s.stock) })
	mux.HandleFunc("POST /orders/{item}", func(w http.ResponseWriter, r *http.Request) {
		left := s.stock
		s.pause()
		s.stock = left - 1
		name, _ := io.ReadAll(r.Body)
		w.Header().Set("X-Item", r.PathValue("item"))
		w.WriteHeader(http.StatusCreated)
		fmt.Fprintf(w, "ordered for %s", name)
	})
	return mux
}

func readBody(t require.TestingT, response *http.Response, err error) string {
	require.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return string(text)
}

// visit runs a client's requests against a new shop, on a simulated or a real network.
func visit(t require.TestingT, own *rpc.Node, server string) {
	client := http.Client{Transport: rpchttp.Transport{Node: own}}
	response, err := client.Post("http://"+server+"/orders/tea?gift=1", "text/plain", strings.NewReader("Ada"))
	require.Equal(t, "ordered for Ada", readBody(t, response, err))
	require.Equal(t, http.StatusCreated, response.StatusCode)
	require.Equal(t, "tea", response.Header.Get("X-Item"))

	response, err = client.Get("http://" + server + "/stock")
	require.Equal(t, "9", readBody(t, response, err))
	response, err = client.Head("http://" + server + "/stock")
	require.Empty(t, readBody(t, response, err))
	response, err = client.Get("http://" + server + "/nothing")
	require.Contains(t, readBody(t, response, err), "not found")
	require.Equal(t, http.StatusNotFound, response.StatusCode)

	_, err = client.Get("https://" + server)
	require.ErrorContains(t, err, `scheme "https", must be http`)
}

func TestAClientAndAHandlerInAWorld(t *testing.T) {
	simtest.Check(t, func(r *check.Run) {
		w := r.World(sim.Config{})
		w.AddNode("server", func(env core.Env) { boot(r, env, "server:80", (&shop{10, func() {}}).routes()) })
		w.Workload(w.AddNode("client", nil), "visit", func(env core.Env) {
			visit(r, boot(r, env, "client:0", nil), "server:80")
		})
		w.Run()
	})
}

func TestAClientAndAHandlerOverTCP(t *testing.T) {
	node := func(name string) core.Env {
		node, err := transport.New(transport.Config{Name: name})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, node.Stop(context.Background())) })
		return node.Env()
	}
	server := boot(t, node("server"), "127.0.0.1:0", (&shop{10, func() {}}).routes())
	visit(t, boot(t, node("client"), "127.0.0.1:0", nil), string(server.Addr()))
}

// One of two concurrent orders may be lost. A World finds this race in ordinary net/http code.
func TestARaceInAHandlerIsFound(t *testing.T) {
	options := simtest.Options{Sometimes: []string{"an order was lost", "no order was lost"}}
	simtest.CheckWith(t, options, func(r *check.Run) {
		w, s := r.World(sim.Config{}), &shop{stock: 10}
		w.AddNode("server", func(env core.Env) {
			s.pause = func() { _ = env.Sleep(env.Context(), time.Millisecond) }
			boot(r, env, "server:80", s.routes())
		})
		for _, name := range []string{"ann", "bob"} {
			w.Workload(w.AddNode(name, nil), "order", func(env core.Env) {
				client := http.Client{Transport: rpchttp.Transport{Node: boot(r, env, name+":0", nil)}}
				response, err := client.Post("http://server:80/orders/tea", "", strings.NewReader(name))
				readBody(r, response, err)
			})
		}
		w.Run()
		r.Reached(map[bool]string{true: "no order was lost", false: "an order was lost"}[s.stock == 8])
	})
}

func TestAURLWithoutAPortMeansPort80(t *testing.T) {
	simtest.Check(t, func(r *check.Run) {
		w := r.World(sim.Config{})
		w.AddNode("server", func(env core.Env) { boot(r, env, "server:80", (&shop{stock: 7}).routes()) })
		w.Workload(w.AddNode("client", nil), "client", func(env core.Env) {
			client := http.Client{Transport: rpchttp.Transport{Node: boot(r, env, "client:0", nil)}}
			response, err := client.Get("http://server/stock")
			require.Equal(r, "7", readBody(r, response, err))
		})
		w.Run()
	})
}

func TestAResponseThatIsTooLargeIsAnErrorAtOnce(t *testing.T) {
	simtest.Check(t, func(r *check.Run) {
		// With sim.Quiet, no task is delayed.
		w := r.World(sim.Config{Stalls: sim.Quiet(), Network: sim.NetworkConfig{MessageLimit: 1 << 10}})
		w.AddNode("server", func(env core.Env) {
			boot(r, env, "server:80", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				fmt.Fprint(w, strings.Repeat("x", 1<<10))
			}))
		})
		w.Workload(w.AddNode("client", nil), "client", func(env core.Env) {
			client := http.Client{Transport: rpchttp.Transport{Node: boot(r, env, "client:0", nil)}}
			_, err := client.Get("http://server:80/")
			require.ErrorContains(r, err, "the reply cannot be sent: ")
			require.ErrorIs(r, err, core.ErrIndefinite, "the handler has run")
			require.Less(r, env.Now(), core.Instant(time.Second))
		})
		w.Run()
	})
}

func TestAnErrorSaysThatARequestHadNoEffect(t *testing.T) {
	simtest.Check(t, func(r *check.Run) {
		w := r.World(sim.Config{})
		w.Workload(w.AddNode("client", nil), "client", func(env core.Env) {
			client := http.Client{Transport: rpchttp.Transport{Node: boot(r, env, "client:0", nil)}}
			_, err := client.Get("http://nowhere:80/")
			require.True(r, errors.Is(err, core.ErrDefinite), "%v", err)
		})
		w.Run()
	})
}
