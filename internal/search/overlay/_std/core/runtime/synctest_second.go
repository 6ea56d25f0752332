// Added to package runtime by windtunnel: synctest.Test in replays of failure files from simulator versions 1 and 2.
// There it is nested in the program's bubble. Its clock begins in 2000, and moves only while all goroutines wait.

package runtime

const seededNestedEpoch = 946684800e9 // midnight UTC on 2000-01-01

// seededNested runs the function of a synctest.Test. The functions of parallel tests take turns, because they share the
// clock and synctest.Wait.
func seededNested(b *synctestBubble, f func()) {
	gp := getg()
	wasNested := gp.seeded.nested
	for b.seeded.exact != 0 && !wasNested { // exact counts the calls of seededNested in progress
		if b.seeded.turn == nil {
			b.seeded.turn = make(chan struct{})
		}
		<-b.seeded.turn
	}
	if b.seeded.exact == 0 {
		b.seeded.shift = seededNestedEpoch - b.now // the offset of the test's wall clock
	}
	b.seeded.exact++
	gp.seeded.nested = true
	defer func() {
		b.seeded.exact--
		gp.seeded.nested = wasNested
		if turn := b.seeded.turn; turn != nil && b.seeded.exact == 0 {
			b.seeded.turn = nil
			close(turn)
		}
	}()
	f()
	if seededNestedRunnable(b) && !b.waiting && !seededFirstModel() { // the first model is simulator version 1
		synctestWait()
	}
}

// seededNestedRunnable reports whether a goroutine of a synctest.Test can run.
func seededNestedRunnable(b *synctestBubble) bool {
	for slot := range b.seeded.runnable.used {
		if gp := b.seeded.runnable.at(slot); gp != nil && gp.seeded.nested {
			return true
		}
	}
	return false
}

// seededIsNested reports whether gp has the clock of a synctest.Test. If gp is nil, it asks about the firing timer.
func seededIsNested(b *synctestBubble, gp *g) bool {
	if b.seeded.exact == 0 {
		return false
	}
	if gp == nil {
		return b.seeded.firing.isNested()
	}
	return gp.seeded.nested
}
