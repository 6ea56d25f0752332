package otlp

import (
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	metricspb "go.opentelemetry.io/proto/otlp/metrics/v1"

	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// Job is the job whose metrics are sent.
type Job struct {
	ID, Name string
	Version  string // of windtunnel
	Started  time.Time
	Counted  func() []series.Total // by datacenter and workflow, so far
	// Tags returns the tags of a workflow, or of one of its steps if step is not empty. Tags are sent as attributes.
	Tags func(workflow, step string) map[string]string
}

// Metric describes a metric. docs/reference/results.md has the same list.
type Metric struct {
	Name, Unit string
	Attributes []string // besides job, name, workflow and datacenter
	Help       string
}

var (
	requests = Metric{"windtunnel.job.requests", "{request}", []string{"outcome"},
		"Requests by how they ended: ok, failed, unknown (no response), interrupted (in flight when the load was " +
			"stopped), not_sent."}
	iterations = Metric{"windtunnel.job.iterations", "{iteration}", []string{"outcome"},
		"The same for iterations, if these send several requests."}
	iterationTime = Metric{"windtunnel.job.iteration.duration", "s", nil,
		"How long iterations took, with their pauses."}
	responseTime = Metric{"windtunnel.job.response_time", "s", nil, "Response times, from the planned start."}
	delay        = Metric{"windtunnel.job.generator_delay", "s", nil, "How late requests were sent."}
	phaseTime    = Metric{"windtunnel.job.phase", "s", []string{"phase"},
		"Parts of the response times, of requests that had them: lookup, connect, tls, " +
			"first_byte, transfer."}
	traffic = Metric{"windtunnel.job.traffic", "By", []string{"direction"},
		"Data on the network: sent, received."}
	connections = Metric{"windtunnel.job.connections", "{connection}", []string{"state"},
		"Connections that were made (new), and requests over existing ones (reused)."}
	stepRequests = Metric{"windtunnel.job.step.requests", "{request}", []string{"step", "outcome"},
		"The same for each step of a workflow."}
	stepTime = Metric{"windtunnel.job.step.response_time", "s", []string{"step"},
		"Response times of a step, from its send."}
)

// Metrics returns all metrics that are sent.
func Metrics() []Metric {
	return []Metric{
		requests, responseTime, delay, phaseTime, traffic, connections, stepRequests, stepTime, iterations,
		iterationTime,
	}
}

// report collects the data points of one export.
type report struct {
	job        *Job
	start, now uint64 // in ns since 1970
	metrics    map[string]*metricspb.Metric
}

// metrics returns the state of the job, or nothing before the first measurement.
func (j *Job) metrics(now time.Time) (all []*metricspb.Metric) {
	r := report{
		job: j, start: uint64(j.Started.UnixNano()), now: uint64(now.UnixNano()),
		metrics: map[string]*metricspb.Metric{},
	}
	for _, p := range j.Counted() {
		of := p.Tally.InRequests()
		n, at := &of.Counts, map[string]string{"workflow": p.Workflow, "datacenter": p.Datacenter}
		maps.Copy(at, j.Tags(p.Workflow, ""))
		r.outcomes(requests, n, at)
		r.times(responseTime, &of.Measures.Latency, at)
		r.times(delay, &of.Measures.SendLag, at)
		if of.Measures.Phases != nil {
			for phase, s := range of.Measures.Phases.All() {
				with := maps.Clone(at)
				with["phase"] = phase
				r.times(phaseTime, s, with)
			}
		}
		if p.Tally.HasIterations() {
			r.outcomes(iterations, &p.Tally.Counts, at)
			r.times(iterationTime, &p.Tally.Measures.Latency, at)
		}
		r.count(traffic, n.BytesSent, at, "direction", "sent")
		r.count(traffic, n.BytesReceived, at, "direction", "received")
		r.count(connections, n.Connected, at, "state", "new")
		r.count(connections, n.Reused, at, "state", "reused")
		for i := range p.Tally.Steps {
			step := &p.Tally.Steps[i]
			of := maps.Clone(at)
			of["step"] = step.Name
			maps.Copy(of, j.Tags(p.Workflow, step.Name))
			r.outcomes(stepRequests, &step.Counts, of)
			r.times(stepTime, &step.Service, of)
		}
	}
	for _, m := range Metrics() {
		if r.metrics[m.Name] != nil {
			all = append(all, r.metrics[m.Name])
		}
	}
	return all
}

// outcomes adds a data point for each outcome in n. Here and below, at has the attributes of the data point.
func (r *report) outcomes(m Metric, n *stats.Counts, at map[string]string) {
	r.count(m, n.OK, at, "outcome", "ok")
	r.count(m, n.Failed, at, "outcome", "failed")
	r.count(m, n.Unknown, at, "outcome", "unknown")
	r.count(m, n.Interrupted, at, "outcome", "interrupted")
	r.count(m, n.NotSentTotal(), at, "outcome", "not_sent")
}

// attributesWith returns the attributes of a point.
func (r *report) attributesWith(at map[string]string, more ...string) []*commonpb.KeyValue {
	all := maps.Clone(at)
	all["job"], all["name"] = r.job.ID, r.job.Name
	for i := 0; i < len(more); i += 2 {
		all[more[i]] = more[i+1]
	}
	return attributes(all)
}

func (r *report) find(m Metric) *metricspb.Metric {
	if r.metrics[m.Name] == nil {
		r.metrics[m.Name] = &metricspb.Metric{Name: m.Name, Unit: m.Unit, Description: m.Help}
	}
	return r.metrics[m.Name]
}

const cumulative = metricspb.AggregationTemporality_AGGREGATION_TEMPORALITY_CUMULATIVE

// count adds a data point to a counter, with one more attribute, name=value.
func (r *report) count(m Metric, n uint64, at map[string]string, name, value string) {
	metric := r.find(m)
	if metric.Data == nil {
		metric.Data = &metricspb.Metric_Sum{Sum: &metricspb.Sum{AggregationTemporality: cumulative, IsMonotonic: true}}
	}
	metric.GetSum().DataPoints = append(metric.GetSum().DataPoints, &metricspb.NumberDataPoint{
		Attributes: r.attributesWith(at, name, value), StartTimeUnixNano: r.start, TimeUnixNano: r.now,
		Value: &metricspb.NumberDataPoint_AsInt{AsInt: int64(min(n, math.MaxInt64))},
	})
}

// times adds a data point to a histogram of durations.
func (r *report) times(m Metric, s *stats.Sketch, at map[string]string) {
	metric := r.find(m)
	if metric.Data == nil {
		metric.Data = &metricspb.Metric_ExponentialHistogram{
			ExponentialHistogram: &metricspb.ExponentialHistogram{AggregationTemporality: cumulative},
		}
	}
	point := histogram(s)
	point.Attributes, point.StartTimeUnixNano, point.TimeUnixNano = r.attributesWith(at), r.start, r.now
	metric.GetExponentialHistogram().DataPoints = append(metric.GetExponentialHistogram().DataPoints, point)
}

// The limits of an exponential histogram. At the maximum scale each bucket is 2.2 % wide, like the bins of a
// stats.Sketch.
const (
	maxScale   = 5
	maxBuckets = 320
)

// histogram returns a sketch as a histogram in seconds. Bucket i has times over base^i, up to base^(i+1), where base is
// 2^(2^-scale).
func histogram(s *stats.Sketch) *metricspb.ExponentialHistogramDataPoint {
	high, low := s.Sum()
	sum := (float64(high)*math.Exp2(64) + float64(low)) / 1e9
	out := &metricspb.ExponentialHistogramDataPoint{Count: s.Count(), Sum: &sum}
	if s.Count() == 0 {
		return out
	}
	shortest, longest := s.Min().Seconds(), s.Max().Seconds()
	out.Min, out.Max = &shortest, &longest
	index := func(d time.Duration, scale int) int {
		return int(math.Ceil(math.Ldexp(math.Log2(d.Seconds()), scale))) - 1
	}
	scale, first, last := maxScale, time.Duration(0), time.Duration(0)
	for d := range s.Bins() {
		if d > 0 {
			if first == 0 {
				first = d
			}
			last = d
		}
	}
	if first == 0 {
		out.ZeroCount = s.Count()
		return out
	}
	for index(last, scale)-index(first, scale) >= maxBuckets {
		scale--
	}
	offset := index(first, scale)
	counts := make([]uint64, index(last, scale)-offset+1)
	for d, n := range s.Bins() {
		if d == 0 {
			out.ZeroCount = n
		} else {
			counts[index(d, scale)-offset] += n
		}
	}
	out.Scale = int32(scale) //nolint:gosec // at most maxScale
	out.Positive = &metricspb.ExponentialHistogramDataPoint_Buckets{Offset: int32(offset), BucketCounts: counts}
	return out
}

// attributes returns names with their values, in order.
func attributes(all map[string]string) (out []*commonpb.KeyValue) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		text := strings.ToValidUTF8(all[name], "\ufffd")
		out = append(out, &commonpb.KeyValue{
			Key: name, Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_StringValue{StringValue: text}},
		})
	}
	return out
}
