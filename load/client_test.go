package load_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/load"
)

func TestAFunctionsTokenStaysAtItsOrigin(t *testing.T) {
	tokens := make(chan string, 3)
	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		tokens <- r.Header.Get("Authorization")
	}))
	defer other.Close()
	own := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		tokens <- r.Header.Get("Authorization")
		http.Redirect(w, r, map[string]string{"/": "/next", "/next": other.URL}[r.URL.Path], http.StatusFound)
	}))
	defer own.Close()
	require.NoError(t, load.Try(t.Context(), own.URL, func(ctx context.Context, user *load.User) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, user.URL("/"), nil)
		if err != nil {
			return err
		}
		request.Header.Set("Authorization", "Bearer t")
		response, err := user.HTTP.Do(request)
		if err != nil {
			return err
		}
		return response.Body.Close()
	}))
	require.Equal(t, []string{"Bearer t", "Bearer t", ""}, []string{<-tokens, <-tokens, <-tokens})
}
