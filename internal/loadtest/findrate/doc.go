// Package findrate prepares the steps of `windtunnel run --find-rate`, and says what they have shown. That command
// searches for the highest rate that a target sustains. A step is one load test at one rate.
//
//	Criteria   what must hold at a rate: conditions as in thresholds, joined by "and"
//	Load       the load of a job, at any rate: workflows keep their shares of it
//	Measure    turns the result of a step into what package ratesearch and people need to know
//	Summarize  names the highest rate, and what prevents a higher rate
//
// Package ratesearch decides at which rate the next step runs. The command runs the step.
//
//simvet:outside it serves a command on a real machine
package findrate
