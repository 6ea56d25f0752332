package main

import (
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/search"
	"github.com/windtunnel/windtunnel/internal/search/recheck"
)

// The example in the guide is not run here, but by the tests of internal/dev/e2e/manual.
func TestTheGuideIsPrintedAndNamesFieldsThatExist(t *testing.T) {
	t.Parallel()
	code, printed, problems := windtunnel(t, "guide")
	require.Zero(t, code, problems)
	require.Contains(t, printed, "\n| 3 | could not run, or cannot tell |")
	require.NotContains(t, printed, "<!--")
	require.NotContains(t, printed, "](", "its reader cannot follow a link")

	for name, object := range map[string]any{
		"`failure`": explain.Finding{}, "`test`": search.Searchable{}, "verify": recheck.Result{},
	} {
		var keys []string
		for _, field := range reflect.VisibleFields(reflect.TypeOf(object)) {
			key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			keys = append(keys, "`"+key+"`")
		}
		rows := regexp.MustCompile(`(?m)^\| `+name+` \| (.+?) \|`).FindAllStringSubmatch(printed, -1)
		require.NotEmpty(t, rows, name)
		for _, row := range rows {
			require.Subset(t, keys, strings.Split(row[1], ", "), name)
		}
	}
}
