package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// childVariable is set in processes that this program starts from itself. Its value is what they do: "target", or an
// engineRun as JSON.
const childVariable = "WINDTUNNEL_BENCHMARKS_CHILD"

// runAsChild, in a child process, does what the parent has asked for and ends the process. In the parent process it
// returns at once.
func runAsChild() {
	task := os.Getenv(childVariable)
	if task == "" {
		return
	}
	err := serveTargetOrEngine(task)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

func serveTargetOrEngine(task string) error {
	if task == "target" {
		return serveTarget()
	}
	var run engineRun
	if err := json.Unmarshal([]byte(task), &run); err != nil {
		return err
	}
	result, err := run.measure()
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(result)
}

// self returns a command that runs this program as a child.
func self(task string) *exec.Cmd {
	program, err := os.Executable()
	if err != nil {
		program = os.Args[0]
	}
	c := exec.Command(program)
	c.Env = append(os.Environ(), childVariable+"="+task)
	c.Stderr = os.Stderr
	return c
}

// inChild measures a run of an engine in a process of its own.
func (r engineRun) inChild() (result engineResult, err error) {
	task, err := json.Marshal(r)
	if err != nil {
		return result, err
	}
	output, err := self(string(task)).Output()
	if err != nil {
		return result, fmt.Errorf("%s: %w", strings.TrimSpace(string(task)), err)
	}
	err = json.Unmarshal(output, &result)
	return result, err
}
