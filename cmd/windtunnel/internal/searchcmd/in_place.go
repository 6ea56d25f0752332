package searchcmd

import (
	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/search/gotest/sourcetree"
)

// inPlaceFlag is the flag of each command that runs the user's tests.
type inPlaceFlag struct {
	InPlace bool `help:"Let tests write anywhere. A crash can then destroy files: use a throwaway checkout."`
}

// tree returns the source tree for the command's tests, which limits where they may write unless --in-place is set.
func (f inPlaceFlag) tree(c *console.Console) *sourcetree.Tree {
	return &sourcetree.Tree{InPlace: f.InPlace, Warn: c.Problem}
}
