// Package triage writes report.html, the triage report of a single search or of a search's merged shards: the verdict,
// the findings, the invariants and assertions, the coverage, and plots of successive nightly searches.
//
// The report of one search opens with its failures, and leaves out what it has no data for. FailurePage is the page of
// a single failure.
//
// A Page holds what the report shows; package shards fills it in. The report is one file that loads nothing else. Its
// script filters the lists and unpacks the diagrams, and everything else is readable without it.
//
//simvet:outside it reads the diagrams of findings
package triage
