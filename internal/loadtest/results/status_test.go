package results

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStatusTextsAreThoseOfGo(t *testing.T) {
	for status := range 1000 {
		require.Equal(t, http.StatusText(status), statusTexts[status], status)
	}
}
