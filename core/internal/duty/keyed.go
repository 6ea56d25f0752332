package duty

// Keyed are the rules of a simulated node, as core.NewRules returns them.
type Keyed interface {
	// AssertAs is Assert for a rule whose failures have the key of a released invariant, so that stored ones replay.
	AssertAs(key string, holds bool, name string)
}
