package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
)

// The corrected forms are the control: whatever fails there is a false alarm.
func TestOwnKernelsFailAndTheirCorrectedFormsDoNot(t *testing.T) {
	need.Compiler(t)
	source := filepath.Join(t.TempDir(), "kernels")
	if err := copyFolder(source, filepath.Join("testdata", "kernels")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(source, "go.mod"), []byte("module kernels\n\ngo 1.26\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	m, err := openModule(t.Context(), source, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	p, err := m.build(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(source, "kernels_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, found := range regexp.MustCompile(`(?m)^func (Test\w+)\(`).FindAllSubmatch(text, -1) {
		test := string(found[1])
		t.Run(test, func(t *testing.T) {
			t.Parallel()
			v := m.firstFailure(t.Context(), p, test, search.Campaign{Base: 1, Seeds: 100})
			fixed := strings.HasSuffix(test, "Fixed")
			switch {
			case fixed && v.how != notFound:
				t.Errorf("false alarm in run %v", v)
			case !fixed && v.run == 0:
				t.Error(v)
			}
			t.Log(v)
		})
	}
}
