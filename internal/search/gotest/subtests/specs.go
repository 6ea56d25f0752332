package subtests

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
	"github.com/windtunnel/windtunnel/internal/process/group"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
)

// ListSpecs lists the specs (test cases) of a Ginkgo suite. It uses a dry run, so it cannot tell which specs fail.
func ListSpecs(ctx context.Context, suite run.Test) (l List, err error) {
	folder, err := group.TempFolder("specs")
	if err != nil {
		return l, err
	}
	defer scratch.Remove(folder)
	path := filepath.Join(folder, "report.json")
	suite.Args, suite.RunServers = append(slices.Clip(suite.Args), "-ginkgo.dry-run", "-ginkgo.json-report="+path), nil
	if _, err := suite.Run(ctx, run.Options{}); err != nil {
		return l, err
	}
	report, err := os.ReadFile(path)
	if err != nil {
		return l, err
	}
	specs, err := parseSpecs(report)
	_, full := l.add(specs)
	l.Complete = !full
	return l, err
}

// parseSpecs returns the specs of a JSON report that are neither pending nor left out.
func parseSpecs(report []byte) (specs []Subtest, err error) {
	var suites []struct {
		SpecReports []struct {
			ContainerHierarchyTexts           []string
			LeafNodeType, LeafNodeText, State string
		}
	}
	err = json.Unmarshal(report, &suites)
	for _, suite := range suites {
		for _, s := range suite.SpecReports {
			texts := slices.DeleteFunc(append(s.ContainerHierarchyTexts, s.LeafNodeText), func(text string) bool {
				return text == ""
			})
			if s.LeafNodeType == "It" && s.State == "passed" {
				specs = append(specs, Subtest{Name: gotest.SpecName(strings.Join(texts, " ")), Tests: 1})
			}
		}
	}
	return specs, err
}
