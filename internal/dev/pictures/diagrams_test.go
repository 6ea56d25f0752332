package main

import (
	"encoding/xml"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDiagramsAreFreshAndWellFormed(t *testing.T) {
	for name, svg := range diagrams() {
		kept, err := os.ReadFile(filepath.Join("../../..", folder, name))
		require.NoError(t, err)
		require.Equal(t, string(svg), string(kept), "stale: go run ./internal/dev/pictures %s", name)
		var parsed struct {
			Title string `xml:"title"`
		}
		require.NoError(t, xml.Unmarshal(svg, &parsed), name)
		require.NotEmpty(t, parsed.Title, name)
	}
}
