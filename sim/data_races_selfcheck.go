package sim

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim/choice"
)

var selfCheck struct {
	once sync.Once
	err  error
}

// checkDetector runs a racy and a correct program, once in a process. The search for data races depends on details of
// Go that no release promises, and a detector that sees nothing would pass every test.
func checkDetector() error {
	selfCheck.once.Do(func() { selfCheck.err = judgeSelfCheck(runCounter(false), runCounter(true)) })
	return selfCheck.err
}

// judgeSelfCheck returns an error unless the racy program has failed with a data race, and the correct program has
// passed.
func judgeSelfCheck(racy, correct *Failure) error {
	switch {
	case racy == nil:
		return errors.New("the self-check's data race was not found")
	case !strings.HasPrefix(racy.Key, KeyDataRace):
		return errors.New(racy.Message)
	case correct != nil:
		return fmt.Errorf("the self-check's correct program fails: %w", correct)
	}
	return nil
}

// runCounter runs two tasks that increment a counter, a second apart, and an invariant that reads it.
func runCounter(isLocked bool) *Failure {
	w := NewWorld(Config{DataRaces: true, Chooser: choice.NewSeeded(0)})
	w.races.isSelfCheck = true
	count := 0
	w.Every(1, func() { // the invariant, checked after every step
		if count > 2 {
			w.Fail(KeyConfig, "the self-check has counted too far")
		}
	})
	w.AddNode("node", func(env core.Env) {
		lock := env.NewLocker()
		for i := range time.Duration(2) {
			env.Go("increment", func() {
				_ = env.Sleep(env.Context(), i*time.Second) // The context does not end.
				if isLocked {
					lock.Lock()
					defer lock.Unlock()
				}
				count++
			})
		}
	})
	return w.Run()
}
