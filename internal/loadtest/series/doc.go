// Package series records how a job went over time: its requests and response times by the second, for charts, live
// views, thresholds and comparisons.
//
//	recorder := series.New(series.Config{Plans: ...})
//	client.FollowWith(job, func(s *client.Session) { s.Subscribe("series", recorder.Callbacks()) })
//	recorder.Series()     the points so far: at any time, from any goroutine
//	recorder.Measured()   what was counted after the warm-up, with whole distributions
//
// A request belongs to the second in which it ended. A point covers one second at first. When a job has more than
// MaxPoints points, adjacent points are merged in pairs, so a day takes as much memory as ten minutes. The newest
// points can still change: workers report late, and a window that is revised replaces its previous value.
//
// What a gate counted without a window is in the job's result only.
//
//simvet:outside views call it from any goroutine; the order of its maps changes no sum
package series
