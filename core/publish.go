package core

// Publish declares that other tasks may read a value from now on, so that nothing which it refers to may change any
// more. It returns the value. A simulated run with Config.CheckPublished fails at a later change. In production, and
// for the schedule of a run, Publish has no effect. env is the node's Env, or the part of it that notes facts.
func Publish[T any](env interface{ Note(Event) }, value T) T {
	if simulated, is := env.(interface{ Published(value any) }); is {
		simulated.Published(value)
	}
	return value
}
