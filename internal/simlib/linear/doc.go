// Package linear explains a history that has been checked for linearizability. It finds an order of the operations that
// explains the responses of all clients. If there is none, it finds the first response that no order explains, and a
// few operations that contradict it.
//
//	for _, part := range linear.Explain(judged).Parts {
//		part.Order   // the operations as they may have happened, one after the other
//		part.Points  // a moment for each, between its call and its return
//		part.Broken  // the unexplained response, what would have been right, what contradicts it, and its causes
//	}
//
// If there is no complete order, the reported one explains every response that was given before the unexplained
// one: the history was linearizable until then. The actual error may still be in another response; the listed
// operations only cannot all be true.
//
// The search is limited by a number of trials, not by time, so a history always has the same explanation. If the
// limit is reached, the explanation is less precise: the order is shorter, or more operations are listed than
// necessary. Whether a history is linearizable is decided beforehand, by package check or by Decide, which uses
// the same search with a larger budget.
//
// A register or a queue whose written values differ needs no search: see [Object]. The exception is a queue with a
// dequeue that was seen to take effect, but has no response.
package linear
