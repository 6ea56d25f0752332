package web

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestChangesNeedTheSameOriginAndThePagesKey(t *testing.T) {
	page, calls := NewPage(nil), 0
	post := func(header ...string) int {
		r := httptest.NewRequest(http.MethodPost, "/change", strings.NewReader("action=rate&rate=+5/s&workflow=w"))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		if len(header) > 0 {
			r.Header.Set(header[0], header[1])
		}
		w := httptest.NewRecorder()
		page.ServeHTTP(w, r)
		return w.Code
	}
	control := func(_ context.Context, workflow, action, rate string) ([]string, error) {
		calls++
		require.Equal(t, "w rate 5/s", workflow+" "+action+" "+rate)
		return nil, nil
	}
	require.Equal(t, http.StatusNotFound, post(), "without Allow, a page accepts no changes")
	page.Allow(control, "")
	require.Equal(t, http.StatusOK, post("Sec-Fetch-Site", "same-origin"))
	require.Equal(t, http.StatusForbidden, post("Sec-Fetch-Site", "cross-site"))
	page.Allow(control, "secret")
	require.Equal(t, http.StatusForbidden, post())
	require.Equal(t, http.StatusForbidden, post(keyHeader, "other"))
	require.Equal(t, http.StatusOK, post(keyHeader, "secret"))
	require.Equal(t, 2, calls)
}
