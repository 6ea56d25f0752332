// Package workspace reads what `windtunnel races` needs from the user's machine: the journeys, the files that the
// service sees, and the source of the driver (the program that sends the requests). It changes nothing there.
//
// ReadJourneys interprets a job file as the load tester does, except that it needs no rate. ReadFiles takes one copy of
// the working folder, so all runs of a search see the same files. BuildDriver refuses a checkout of windtunnel in
// which the source of the driver has changed since the command was built.
//
//simvet:outside it reads files and runs the go command
package workspace

import (
	"errors"
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/datafile"
	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
)

// ReadJourneys reads the journeys in the job file settings.File.
func ReadJourneys(settings journey.Settings) (journey.Journeys, error) {
	job, err := jobfile.ReadJourneys(settings.File)
	if err != nil {
		return nil, err
	}
	var workflows []journey.Workflow
	for _, w := range job.Spec.Workflows {
		row, err := firstRow(w.Target)
		if strings.HasPrefix(w.Engine, load.FunctionPrefix) {
			err = errors.New("it has a function, but a journey needs steps")
		}
		if err != nil {
			return nil, fmt.Errorf("%s: workflow %q: %w", settings.File, w.Name, err)
		}
		workflows = append(workflows, journey.Workflow{Name: w.Name, After: w.After, Target: w.Target, Row: row})
	}
	journeys, err := journey.New(workflows)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", settings.File, err)
	}
	return journeys, nil
}

// firstRow returns the first row of a workflow's data file, if it has one.
func firstRow(t load.Target) (values []load.Value, err error) {
	iteration := t.Iteration
	if iteration == nil || iteration.Rows.IsZero() {
		return nil, nil
	}
	rows, err := datafile.Open(&iteration.Rows, datafile.Anywhere)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	row, err := rows.Row(0)
	if err != nil {
		return nil, err
	}
	for _, name := range t.UsedInIteration() {
		if value, ok := row.Value(name); ok {
			values = append(values, load.Value{Name: name, Value: value, JSON: iteration.Rows.IsJSON(name)})
		}
	}
	return values, nil
}
