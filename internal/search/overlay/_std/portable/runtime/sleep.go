// Added to package runtime by windtunnel: the real sleep that is inserted into the user's code to confirm a failure.

package runtime

// SeededSleep blocks the thread for ns nanoseconds of real time, also in a synctest bubble.
func SeededSleep(ns int64) { notetsleepg(new(note), ns) }
