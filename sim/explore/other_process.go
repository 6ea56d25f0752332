package explore

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// requestVariable names the environment variable with the path of the request file. It is set in a process that
// was started to rerun seeds.
const requestVariable = "WINDTUNNEL_SIM_TWIN"

// RerunRequest asks another process, which runs the same binary with other settings of the Go runtime, to run
// these seeds and return their traces.
type RerunRequest struct {
	Scenario string   `json:"scenario"`
	Strategy string   `json:"strategy"`
	Seeds    []uint64 `json:"seeds"`
	Keep     bool     `json:"keep"`   // also return the events
	Answer   string   `json:"answer"` // the path of the file for the answers
	// CryptoSeeds, if set, has a seed of crypto/rand for each run. The control runs that diagnose nondeterminism set
	// it.
	CryptoSeeds []uint64 `json:"crypto_seeds,omitempty"`
}

// RerunAnswer is the trace of one run.
type RerunAnswer struct {
	Seed   uint64        `json:"seed"`
	Hash   uint64        `json:"hash"`
	Events []trace.Event `json:"events,omitempty"`
	// CryptoStack is where a run with one of the CryptoSeeds has first read crypto/rand, the innermost call first.
	CryptoStack []runtime.Frame `json:"crypto_stack,omitempty"`
}

// RerunRequested returns the request if this process was started to serve one. The process must then serve the
// request for its scenario and do nothing else.
func RerunRequested() (request RerunRequest, is bool, err error) {
	path := os.Getenv(requestVariable)
	if path == "" {
		return RerunRequest{}, false, nil
	}
	data, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(data, &request)
	}
	if err != nil {
		return RerunRequest{}, true, fmt.Errorf("run in another process: read request: %w", err)
	}
	return request, true, nil
}

// Serve runs the seeds and writes the answer file.
func (r RerunRequest) Serve(body Body) error {
	strategy, err := StrategyNamed(r.Strategy)
	if err != nil {
		return fmt.Errorf("run in another process: %w", err)
	}
	var answers []RerunAnswer
	for i, seed := range r.Seeds {
		answer := RerunAnswer{Seed: seed}
		run := func() {
			outcome := body(strategy.New(seed), r.Keep)
			answer.Hash, answer.Events = outcome.Hash, outcome.Trace
		}
		if i < len(r.CryptoSeeds) {
			answer.CryptoStack = runWithSeededCrypto(r.CryptoSeeds[i], run)
		} else {
			run()
		}
		answers = append(answers, answer)
	}
	data, err := json.Marshal(answers)
	if err != nil {
		return fmt.Errorf("run in another process: encode: %w", err)
	}
	if err := os.WriteFile(r.Answer, data, 0o644); err != nil {
		return fmt.Errorf("run in another process: %w", err)
	}
	return nil
}

// Elsewhere compares the traces of a scenario's seeds between this process and a new process. The new process runs the
// same binary with args, on one core (or on several, if this process has only one) and with a busy garbage collector.
// With args, the binary must call RerunRequested and serve the scenario. Elsewhere returns the first divergence, or
// nil.
func Elsewhere(ctx context.Context, args []string, s Scenario, strategy Strategy, seeds []uint64) (
	*Divergence, error,
) {
	theirs, err := RerunRequest{Scenario: s.Name, Strategy: strategy.Name, Seeds: seeds}.Send(
		ctx, args, OtherRuntime())
	if err != nil {
		return nil, err
	}
	for i, seed := range seeds {
		ours := s.Body(strategy.New(seed), false).Hash
		if ours == theirs[i].Hash {
			continue
		}
		d := &Divergence{
			Scenario: s.Name, Index: i, Seed: seed, Where: "in another process",
			First: ours, Second: theirs[i].Hash,
		}
		kept, err := RerunRequest{
			Scenario: s.Name, Strategy: strategy.Name, Seeds: []uint64{seed}, Keep: true,
		}.Send(ctx, args, OtherRuntime())
		if err != nil {
			return nil, err
		}
		d.Event, d.FirstEvent, d.SecondEvent = FirstDifference(
			s.Body(strategy.New(seed), true).Trace, kept[0].Events)
		return d, nil
	}
	return nil, nil
}

// Send starts this binary again with args, in this process's environment changed by settings, and returns the
// answer to the request: one run for each seed, in order, all in the new process.
func (r RerunRequest) Send(ctx context.Context, args, settings []string) ([]RerunAnswer, error) {
	folder, err := os.MkdirTemp("", "windtunnel-runs")
	if err != nil {
		return nil, fmt.Errorf("run in another process: %w", err)
	}
	defer scratch.Remove(folder)
	request := filepath.Join(folder, "request.json")
	r.Answer = filepath.Join(folder, "answer.json")
	data, err := json.Marshal(r)
	if err == nil {
		err = os.WriteFile(request, data, 0o644)
	}
	if err != nil {
		return nil, fmt.Errorf("run in another process: write request: %w", err)
	}
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("run in another process: %w", err)
	}
	command := exec.CommandContext(ctx, self, args...)
	command.Env = append(append(os.Environ(), settings...), requestVariable+"="+request)
	output, err := command.CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("run in another process: %w\n%s", err, output)
	}
	var answers []RerunAnswer
	data, err = os.ReadFile(r.Answer)
	if err == nil {
		err = json.Unmarshal(data, &answers)
	}
	if err == nil && len(answers) != len(r.Seeds) {
		err = fmt.Errorf("%d runs for %d seeds", len(answers), len(r.Seeds))
	}
	if err != nil {
		return nil, fmt.Errorf("run in another process: no result for %s (%w)\n%s", r.Scenario, err, output)
	}
	return answers, nil
}

// OtherRuntime returns settings of the Go runtime that differ from the settings of this process.
func OtherRuntime() []string {
	cores := "1"
	if runtime.GOMAXPROCS(0) == 1 {
		cores = "4"
	}
	return []string{"GOGC=15", "GOMAXPROCS=" + cores}
}
