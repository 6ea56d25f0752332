package timeline

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// ErrNoHistory is the error when a history is exported from a run that checked no history for linearizability.
var ErrNoHistory = errors.New("the run judged no history")

// porcupineTimeout is the real time that the linearizability checker porcupine may spend on finding the linearizations
// for its page.
const porcupineTimeout = 10 * time.Second

// writePorcupine writes porcupine's HTML page for the first history that is not linearizable, or else for the longest
// history.
func writePorcupine(w io.Writer, all []explore.Judged) error {
	if len(all) == 0 {
		return ErrNoHistory
	}
	judged := slices.MaxFunc(all, func(a, b explore.Judged) int {
		return cmp.Compare(len(a.Checked), len(b.Checked))
	})
	if broken := slices.IndexFunc(all, isBroken); broken >= 0 {
		judged = all[broken]
	}
	model := judged.Model
	if model.DescribeOperationMetadata == nil {
		model.DescribeOperationMetadata = describeEffect
	}
	_, info := porcupine.CheckOperationsVerbose(model, judged.Checked, porcupineTimeout)
	return porcupine.Visualize(model, info, w)
}

func isBroken(j explore.Judged) bool { return j.Judgement == explore.NotLinearizable }

func describeEffect(metadata any) string {
	if seen, ok := metadata.(trace.Stamp); ok {
		return fmt.Sprintf("seen to take effect at step %d, +%v", seen.Step, seen.At)
	}
	return ""
}
