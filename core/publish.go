package core

// Publish declares that other tasks may read a value from now on, so nothing that the value refers to may change any
// more. It returns the value. A simulated run with Config.CheckPublished fails at a later change. Publish has no effect
// in production, and does not affect the schedule of a run. env is the node's Env, or anything with its Note method.
func Publish[T any](env interface{ Note(Event) }, value T) T {
	if simulated, is := env.(interface{ Published(value any) }); is {
		simulated.Published(value)
	}
	return value
}
