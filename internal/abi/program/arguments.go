package program

import "time"

// Choices is the number of argument values of each type in a program: a generated set of concurrent calls to the
// methods of a type under test. A choice is an index that selects a value. Each repetition of a call adds Choices to
// the index.
const Choices = 4

// The argument values, indexed by choice. An integer grows by Choices with each repetition of its call: 1, 5, 9.
var (
	Numbers   = [Choices]int{1, 2, 0, 3}
	Strings   = [Choices]string{"a", "b", "", "c"} // also for parameters of type any
	Bytes     = [Choices]string{"", "a", "ab", "abc"}
	Durations = [Choices]time.Duration{time.Millisecond, 0, time.Second, 10 * time.Millisecond}
	// CallTimes are how long a callback takes, if the argument is a function.
	CallTimes = [Choices]time.Duration{0, 10 * time.Millisecond, 0, time.Second}
)

// Capacity is the buffer size of channel arguments. Nobody receives from them, and no program sends enough to fill one.
const Capacity = 1024

// These choices give a context argument that has ended already, or that ends later. Any other choice gives a context
// that never ends.
const (
	EndedContext  = 1
	EndingContext = 2 // ends after ContextTime
	ContextTime   = time.Second
)
