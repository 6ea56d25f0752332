package nodecmd

import (
	"fmt"
	"os"

	"github.com/windtunnel/windtunnel/core/load/datafile"
	"github.com/windtunnel/windtunnel/core/load/targets"
)

// targetsFlag is the operator's list of targets to which workers may send load.
type targetsFlag struct {
	AllowTargets []string `placeholder:"LIST" help:"Hosts and networks to send load to: 10.0.0.0/8,*.example.com."`
}

// rules returns the list. Without the flag it allows everything except link-local and metadata addresses.
func (t targetsFlag) rules() (*targets.Rules, error) {
	rules, err := targets.Parse(t.AllowTargets)
	if err != nil {
		return nil, fmt.Errorf("--allow-targets: %w", err)
	}
	return &rules, nil
}

// dataFilesFlag is the folder from which jobs may read.
type dataFilesFlag struct {
	DataFiles datafile.Folder `placeholder:"FOLDER" help:"Data files that are too large to be sent with a job."`
}

func (d dataFilesFlag) check() error {
	if d.DataFiles == "" {
		return nil
	}
	if info, err := os.Stat(string(d.DataFiles)); err != nil || !info.IsDir() {
		return fmt.Errorf("--data-files: %q is no folder", d.DataFiles)
	}
	return nil
}
