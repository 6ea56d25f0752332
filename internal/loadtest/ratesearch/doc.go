// Package ratesearch finds the highest rate at which a target meets its criteria.
//
// A search is a series of steps, each of which is load at a constant rate. Plan looks at the steps so far and returns
// the next step, or the end of the search with an estimate and its interval. It has no state of its own and sends
// nothing: the command runs the steps, and the tests run them against simulated queues. A search has these phases:
//
//	up       the rate doubles until a step exceeds a criterion; it rises further only if that rate holds again
//	down     if the first step already fails, the rate is lowered until a step holds
//	near     longer steps close to the highest rate, each at the most informative rate
//	confirm  one step of a quarter of the time, at the lower end of the interval; after a failure, 5 % lower
//
// A pause of a machine can spoil any single step. So no step decides alone: Estimate weighs all of them.
package ratesearch
