package repolint

import (
	"testing"

	"github.com/windtunnel/windtunnel/sim/simvet"
)

// A package that does not run inside a World declares it with //simvet:outside. All others are checked, as by
// `windtunnel vet ./...`.
func TestSimulatedPackagesPassVet(t *testing.T) {
	findings, err := simvet.Packages(simvet.Config{})
	if err != nil {
		t.Error(err)
	}
	for _, f := range findings {
		t.Error(f)
	}
}
