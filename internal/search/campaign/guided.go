package campaign

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// guidedRun is a line of guided.jsonl, a stored list of runs. Plan has the run's seeds: the first seed determines the
// run, and each further seed replaces some of its choices.
type guidedRun struct {
	Scenario string `json:"scenario"`
	Plan     []struct {
		Seed uint64 `json:"seed"`
	} `json:"plan"`
}

// DescribeGuided reads the file guided.jsonl in a folder, and describes the runs in it and how to repeat them. It
// returns "" if there is no such file. No search starts from these runs, or changes the file.
func DescribeGuided(folder string) (string, error) {
	path := filepath.Join(folder, "guided.jsonl")
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	runs, example := 0, ""
	for line := range bytes.Lines(text) {
		runs++
		var run guidedRun
		if json.Unmarshal(line, &run) != nil || run.Scenario == "" || len(run.Plan) == 0 {
			return "", fmt.Errorf("%s:%d: want a JSON object with a scenario and a plan; "+
				"the search does not need this file", path, runs)
		}
		if example == "" && len(run.Plan) == 1 {
			example = fmt.Sprintf("to repeat a run that has one seed: windtunnel sim %s --seed %d --seeds 1\n",
				run.Scenario, run.Plan[0].Seed)
		}
	}
	return fmt.Sprintf("%s has %d runs of the strategy guided, which release cd3ad208 can continue; "+
		"this search leaves it unchanged\n%s", path, runs, example), nil
}
