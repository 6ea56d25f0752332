package equivalence

// Reporter is a test that decides by itself what a verdict means for it. The checks of package sim/cluster call Report
// in place of failing the test. The groups of `windtunnel races` are such tests.
type Reporter interface {
	// Report gets each verdict, with the lines that a failure would have.
	Report(v Verdict, description string)
	// StandIns returns the nodes whose calls are compared, and patterns for the HOST/PATH of calls that are not.
	StandIns() (hosts, ignored []string)
}
