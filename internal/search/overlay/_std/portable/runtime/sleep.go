// Added to package runtime by windtunnel: the sleep that the confirmation of a failure inserts.

package runtime

// SeededSleep blocks the thread for some ns of real time, also in a synctest bubble.
func SeededSleep(ns int64) { notetsleepg(new(note), ns) }
