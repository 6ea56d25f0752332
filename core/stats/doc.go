// Package stats counts exactly what a load test did, even if reports are lost, repeated, reordered or late.
//
// It contains only data: no tasks, no clock, no network. Time is always a parameter. The types, in the order of the
// data flow:
//
//	Sample     one arrival that ended: its outcome and three durations
//	Counts     how many arrivals had which outcome;  Sketch  the distribution of durations, within 1 %
//	Failure    an example of a cause: a failed request with its response;  Phases  the parts of a response time
//	Stream     one attempt of one shard, run by one worker: (job, datacenter, workflow, shard, attempt)
//	Entry      what one stream did in one window: a difference, and the cumulative counts after it
//	Outbox     the worker's side: cuts entries, numbers them from 1, keeps each until it is durable
//	Collector  the owning gate's side of one job: accepts entry n+1 of a stream only after n, each once
//	Window     [kW, (k+1)W) of wall time, summed over all streams; it has revisions
//	Slot       a stream's cumulative counts as of entry n; slots merge by the greater n
//
// An entry for a window that has closed is not lost: it creates the window's next revision. An entry that no window
// can accept any more (too old, too far ahead, dropped, after the end) still counts in the totals, and in
// Unwindowed, with its reason. So at any time, for every stream and for the job:
//
//	applied = the newest revisions of all windows + Unwindowed
//
// and at the end: planned = sent + not sent, sent = executed = ok + failed + unknown, and executed = applied +
// refused + lost. Reconciliation reports whether these balance and what is missing.
//
// Times are of type [Time]: nanoseconds since the Unix epoch on some clock. The gate that owns a job reads its wall
// clock once and adds monotonic time from then on ([Clock]), so the job's clock never jumps. Workers measure their
// offset to it.
//
// It is not guaranteed that two workers' windows cover the same real time (their clocks may differ by up to the
// drift tolerance without notice), or that a closed window never changes. For what a dead worker did but did not
// report there is only a bound.
package stats
