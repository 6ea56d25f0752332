package metrics

import (
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// maxParts is the maximum number of workflows and steps that have metrics, over all jobs of a gate. Each has 31 series.
const maxParts = 500

// part is a workflow or one of its steps, over all datacenters.
type part struct {
	// A tagged is a metric with extra labels for the tags of the workflow or step. requests is the counter of requests,
	// and times is the histogram of response times.
	requests, times tagged
	labels          []string
	counts          stats.Counts
	sketch          *stats.Sketch
}

// workflowAndStepMetrics emits the metrics of workflows and steps, of the newest jobs first.
func workflowAndStepMetrics(jobs []gate.JobReport, emit func(prometheus.Metric)) {
	var all []part
	for i := range slices.Backward(jobs) {
		for w := range jobs[i].Workflows {
			all = append(all, partsOf(&jobs[i], &jobs[i].Workflows[w])...)
		}
	}
	for i := range all[:min(len(all), maxParts)] {
		p := &all[i]
		p.requests.emitOutcomes(&p.counts, emit, p.labels...)
		emit(p.times.histogram(p.sketch, p.labels...))
	}
	emit(partsLeftOut.gauge(float64(max(0, len(all)-maxParts))))
}

// partsOf returns a workflow and its steps. Steps that the job declares are included with zero counts before their
// first request, since Prometheus does not count the first sample of a counter as an increase.
func partsOf(j *gate.JobReport, w *protocol.WorkflowSpec) []part {
	var requests stats.Requests
	var steps stats.Steps
	for i := range j.Totals {
		if total := &j.Totals[i]; total.Workflow == w.Name {
			more := total.Tally.InRequests()
			requests.Merge(&more)
			steps.Merge(total.Tally.Steps)
		}
	}
	stepTags := map[string][]load.Tag{}
	if w.Target.Iteration != nil {
		for i, s := range w.Target.Iteration.Steps {
			stepTags[s.Name] = s.Tags
			isCounted := func(counted stats.Step) bool { return counted.Name == s.Name }
			if i < stats.MaxSteps && !slices.ContainsFunc(steps, isCounted) {
				steps = append(steps, stats.Step{Name: s.Name})
			}
		}
	}
	labels := []string{j.Status.Job, j.Name, w.Name}
	tags := tagLabels(w.Tags)
	all := []part{{
		workflowRequests.with(tags), workflowResponse.with(tags), labels, requests.Counts, &requests.Measures.Latency,
	}}
	for i := range steps {
		s := &steps[i]
		tags := tagLabels(slices.Concat(w.Tags, stepTags[s.Name]))
		all = append(all, part{
			stepRequests.with(tags), stepResponse.with(tags), append(slices.Clip(labels), s.Name), s.Counts, &s.Service,
		})
	}
	return all
}

// tagLabels returns tags as labels. A prefix keeps them apart from Prometheus's own labels. If two tags map to the same
// label, the later tag wins.
func tagLabels(tags []load.Tag) prometheus.Labels {
	labels := prometheus.Labels{}
	for _, tag := range tags {
		labels["tag_"+strings.ReplaceAll(tag.Name, "-", "_")] = inUTF8([]string{tag.Value})[0]
	}
	return labels
}

// buckets are the upper bounds of histograms, in seconds.
var buckets = []float64{
	.001, .002, .003, .005, .007, .01, .02, .03, .05, .07, .1, .2, .3, .5, .7, 1, 2, 3, 5, 7, 10, 30, 60,
}

// histogram returns a sketch as a histogram. A time within 1 % of a bucket's bound may be counted in the adjacent
// bucket.
func (m tagged) histogram(s *stats.Sketch, labels ...string) prometheus.Metric {
	upTo := make(map[float64]uint64, len(buckets))
	for _, bound := range buckets {
		upTo[bound] = 0
	}
	for d, n := range s.Bins() {
		first, _ := slices.BinarySearch(buckets, d.Seconds())
		for _, bound := range buckets[first:] {
			upTo[bound] += n
		}
	}
	sum := s.Mean().Seconds() * float64(s.Count())
	return prometheus.MustNewConstHistogram(m.Desc, s.Count(), sum, upTo, inUTF8(labels)...)
}
