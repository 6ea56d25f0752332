package gotest

import (
	"slices"

	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// WarningsOf returns the warnings about the installed servers of a run, each once.
func WarningsOf(guests []overlay.Guest) []string {
	var all []string
	for _, g := range guests {
		all = append(all, g.Warnings...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
