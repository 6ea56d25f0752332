// Package bisect finds the commit that introduced a recorded failure. It is the engine of `windtunnel bisect`.
//
// A commit that fails is certainly bad, but one that passes may have been lucky. So after git bisect has named a
// commit, it and its parents are searched again, equally often, and the difference says how sure the result is.
//
//	bisect.go   decides which commits are tried, and reports the result
//	git.go      runs git
//	worktree.go checks out a commit beside the work tree of the user
//	trial.go    asks package recheck about the commit that is checked out, in a process of its own
//
//simvet:outside it runs git and the go command
package bisect
