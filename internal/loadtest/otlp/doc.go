// Package otlp sends the metrics of a job to an OpenTelemetry collector, by OTLP over HTTP.
//
//	config, err := otlp.FromEnvironment(os.Getenv, endpoint)   nil if no export is configured
//	exporter := otlp.Start(*config, job, report)               sends what the job has measured, every few seconds
//	exporter.Stop()                                            sends the final state
//
// A report has everything that the collector has not accepted yet, so the next report replaces a lost report. The last
// report is retried as the OTLP specification requires. Response times are exponential histograms: unlike quantiles,
// they can be added up over jobs.
//
// The package encodes the protocol's own types. The SDK of OpenTelemetry would count everything a second time.
//
//simvet:outside it sends metrics of a running job
package otlp
