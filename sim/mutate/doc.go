// Package mutate reintroduces known bugs into a program, as mutants, and reports whether its checks find them.
//
// A bug that was fixed, or that must never occur, is kept as a mutant: a small text file that says what to
// change, and what must catch it. A build overlay makes the change, so the program itself contains no switches.
//
//	id: F4-stale-level
//	what: the push loop reads the level before it sleeps and acts on it afterwards
//	scenario: stale-backpressure
//	invariant: no push under REJECT
//	-- file --
//	core/gate/push.go
//	-- func --
//	(*pusher).loop
//	-- old --
//	level := p.level()
//	-- new --
//	level := p.levelBeforeSleep
//
// The header consists of "key: value" lines. A mutant must be caught either by a scenario and an invariant, or
// by a test:
//
//	scenario: ID, invariant: KEY     the subtest ID of the scenarios' test must fail with that key
//	invariant: data race             the test is built with -race, and any data race of its tasks counts
//	test: ./sim TestName             that test of that package must fail
//	package: ./other, run: TestX/y   the scenario's package and test, if they differ from Config
//	hang: caught                     the test fails by never ending, or by the death of its process
//
// The edits follow. Each consists of func, old and new, and applies to the file named last. It may have
// imports, one path per line, that the new text needs; imports that are no longer needed are dropped. A func is
// named "loop", "pusher.loop" or "(*pusher).loop"; "const x", "var x" and "type T" name a declaration. Old is
// matched as Go tokens inside that function and must occur exactly once, so changes of formatting and comments,
// and moves within the file, do not break it. If new is empty, old is removed.
//
// A mutant with a scenario is judged on many base seeds, 20 by default. On each, schedules run until the named
// invariant fails, at most 1,000, and the untouched program must pass the same schedules. If something else fails
// first, the search continues, but the schedules so far count toward the limit. The mutant is caught if it fails on at
// least 19 of 20 seeds, or on all if there are fewer.
//
// A mutant that fails on the first schedule of every seed, with at least five seeds, is blunt: any check would catch
// it, so it proves nothing.
//
// The score of a mutant is the number of schedules needed to catch it, as median and 95th percentile, for each
// requested strategy; the first strategy determines the verdict. WriteScore writes a page with the scores, and
// RunAgainst compares with such a page: if a median is more than four times the recorded one, the suite fails
// as for a mutant that is not caught. Measuring many mutants takes a long time. The results are kept in the file named
// by Config.Resume, and an interrupted run continues from there.
//
// A package's test binary is built by go test -c. Mutants that change only the bodies of functions share one binary for
// each package that judges them, in which an environment variable, WINDTUNNEL_MUTANT, says which mutant is active. The
// runner uses only the flags -sim.seed, -sim.seeds, -sim.strategy, -sim.out, -sim.shrink and -sim.report of
// sim/simtest. The binaries run in an empty folder, so that failures kept with the package are not replayed. Package
// mutants, below this one, is the command.
//
// A caught mutant does not prove that the check would catch the same mistake in another form.
//
//simvet:outside it builds and runs programs
package mutate
