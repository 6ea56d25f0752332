package web

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

func get(handler http.Handler, path string) *httptest.ResponseRecorder {
	response := httptest.NewRecorder()
	handler.ServeHTTP(response, httptest.NewRequest(http.MethodGet, path, nil))
	return response
}

func TestBrowsersShareEachUpdateAndTheLastIsMarkedFinal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		made := 0
		page := NewPage(Result(func() *results.Document {
			made++
			return &results.Document{State: "RUNNING", Live: &results.Live{}}
		}))
		time.Sleep(time.Hour)
		require.Equal(t, time.Hour, page.unseen()) // for how long nobody has looked at the page
		go get(page, updatePath)
		update := get(page, updatePath)
		synctest.Wait()
		require.Equal(t, 1, made)
		require.Equal(t, updateInterval, page.unseen())
		require.Contains(t, update.Body.String(), ">running<")
		require.Empty(t, update.Header().Get(finalHeader))

		go page.End(&results.Document{State: "COMPLETED"})
		update = get(page, updatePath)
		require.Zero(t, page.unseen(), "the result does not wait for the next second")
		require.Contains(t, update.Body.String(), ">passed<")
		require.NotEmpty(t, update.Header().Get(finalHeader))
	})
}
