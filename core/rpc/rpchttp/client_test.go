package rpchttp_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc/rpchttp"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
	"github.com/windtunnel/windtunnel/transport/transporttest"
)

func requireTimeout(t require.TestingT, err error) {
	require.ErrorIs(t, err, context.DeadlineExceeded)
	failed, _ := errors.AsType[*url.Error](err)
	require.True(t, failed.Timeout())
}

func TestTheTimeoutOfAClientCoversItsRedirectsInVirtualTime(t *testing.T) {
	simtest.CheckWith(t, simtest.Options{Seeds: 5}, func(r *check.Run) {
		w := r.World(sim.Config{Stalls: sim.Quiet()})
		w.AddNode("server", func(env core.Env) {
			boot(r, env, ":80", http.HandlerFunc(func(out http.ResponseWriter, request *http.Request) {
				_ = env.Sleep(env.Context(), 6*time.Second) // longer than rpc.Config.Timeout
				if request.URL.Path == "/old" {
					http.Redirect(out, request, "/new", http.StatusFound)
				}
			}))
		})
		w.Workload(w.AddNode("client", nil), "get", func(env core.Env) {
			client := rpchttp.NewClient(env, rpchttp.Transport{Node: boot(r, env, ":0", nil)}, 10*time.Second)
			response, err := client.Get("http://server/new")
			readBody(r, response, err)
			began := env.Now()
			_, err = client.Get("http://server/old")
			requireTimeout(r, err)
			require.ErrorIs(r, err, core.ErrIndefinite)
			require.Equal(r, 10*time.Second, env.Now().Sub(began))
		})
		w.Run()
	})
}

func TestTheTimeoutOfAClientEndsARealRequest(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, request *http.Request) {
		if request.URL.Path == "/hangs" {
			<-request.Context().Done()
		}
		_, _ = io.WriteString(out, "tea")
	}))
	defer server.Close()
	env := transporttest.NewEnv(t, "client")
	response, err := rpchttp.NewClient(env, server.Client().Transport, time.Minute).Get(server.URL)
	require.Equal(t, "tea", readBody(t, response, err))
	_, err = rpchttp.NewClient(env, server.Client().Transport, time.Millisecond).Get(server.URL + "/hangs")
	requireTimeout(t, err)
}
