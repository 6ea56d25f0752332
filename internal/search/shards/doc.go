// Package shards divides a search among independent processes, and merges what they have found. `windtunnel sim` and
// `windtunnel test` both use it:
//
//	Shard      which tests and seeds a process gets
//	Recorder   keeps the Record in its folder up to date while it searches
//	Merge      combines the records of many folders, and compares the findings with the findings of the last merge
//	Merged     the result, with its reports and the history of its folder; package triage draws the HTML report
//
// A shard's folder has record/search.json, a merged one record/merged.json. Both have failure files and a corpus at
// their top, so a search can start in a copy of a merged folder.
//
//simvet:outside it reads and writes files
package shards
