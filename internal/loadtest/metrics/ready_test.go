package metrics

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestANodeThatIsNotReadySaysWhy(t *testing.T) {
	var problem error
	nodes := []Node{
		{name: "a1", ready: func() error { return nil }}, {name: "a2", ready: func() error { return problem }},
	}
	for _, c := range []struct {
		problem error
		code    int
		text    string
	}{
		{nil, http.StatusOK, "ready\n"},
		{errors.New("no manager at m:1"), http.StatusServiceUnavailable, "a2: no manager at m:1\n"},
	} {
		problem = c.problem
		response := httptest.NewRecorder()
		Ready(nodes...).ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/readyz", http.NoBody))
		require.Equal(t, c.code, response.Code)
		require.Equal(t, c.text, response.Body.String())
	}
}
