package otlp

import (
	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	metricspb "go.opentelemetry.io/proto/otlp/metrics/v1"
)

const delta = metricspb.AggregationTemporality_AGGREGATION_TEMPORALITY_DELTA

// deltaSince returns the difference between now and before, the state that the collector has. It omits unchanged
// series.
func deltaSince(before, now []*metricspb.Metric) (all []*metricspb.Metric) {
	sums, histograms := map[string]*metricspb.NumberDataPoint{}, map[string]*metricspb.ExponentialHistogramDataPoint{}
	for _, m := range before {
		for _, p := range m.GetSum().GetDataPoints() {
			sums[keyOf(m, p)] = p
		}
		for _, p := range m.GetExponentialHistogram().GetDataPoints() {
			histograms[keyOf(m, p)] = p
		}
	}
	for _, m := range now {
		part := &metricspb.Metric{Name: m.Name, Unit: m.Unit, Description: m.Description}
		if m.GetSum() != nil {
			sum := &metricspb.Sum{AggregationTemporality: delta, IsMonotonic: true}
			for _, p := range m.GetSum().DataPoints {
				p = sumSince(sums[keyOf(m, p)], p)
				if p.GetAsInt() != 0 {
					sum.DataPoints = append(sum.DataPoints, p)
				}
			}
			part.Data = (&metricspb.Metric_Sum{Sum: sum})
			if len(sum.DataPoints) == 0 {
				continue
			}
		} else {
			histogram := &metricspb.ExponentialHistogram{AggregationTemporality: delta}
			for _, p := range m.GetExponentialHistogram().GetDataPoints() {
				p = histogramSince(histograms[keyOf(m, p)], p)
				if p.Count != 0 {
					histogram.DataPoints = append(histogram.DataPoints, p)
				}
			}
			part.Data = &metricspb.Metric_ExponentialHistogram{ExponentialHistogram: histogram}
			if len(histogram.DataPoints) == 0 {
				continue
			}
		}
		all = append(all, part)
	}
	return all
}

// attributed is a point of any kind.
type attributed interface{ GetAttributes() []*commonpb.KeyValue }

// keyOf returns the name of a series.
func keyOf(m *metricspb.Metric, p attributed) string {
	key := m.Name
	for _, a := range p.GetAttributes() {
		key += "\x00" + a.Key + "\x00" + a.Value.GetStringValue()
	}
	return key
}

func sumSince(before, now *metricspb.NumberDataPoint) *metricspb.NumberDataPoint {
	if before == nil {
		return now
	}
	return &metricspb.NumberDataPoint{
		Attributes: now.Attributes, StartTimeUnixNano: before.TimeUnixNano, TimeUnixNano: now.TimeUnixNano,
		Value: &metricspb.NumberDataPoint_AsInt{AsInt: now.GetAsInt() - before.GetAsInt()},
	}
}

// histogramSince subtracts the buckets of before from the buckets of now. The minimum and maximum of the difference are
// not known.
func histogramSince(before, now *metricspb.ExponentialHistogramDataPoint) *metricspb.ExponentialHistogramDataPoint {
	if before == nil {
		return now
	}
	sum := now.GetSum() - before.GetSum()
	part := &metricspb.ExponentialHistogramDataPoint{
		Attributes: now.Attributes, StartTimeUnixNano: before.TimeUnixNano, TimeUnixNano: now.TimeUnixNano,
		Count: now.Count - before.Count, Sum: &sum, ZeroCount: now.ZeroCount - before.ZeroCount, Scale: now.Scale,
	}
	if now.Positive == nil {
		return part
	}
	counts := append([]uint64(nil), now.Positive.BucketCounts...)
	if before.Positive != nil {
		// A histogram's buckets widen as its range grows, so several old buckets may map to one new bucket.
		wider := before.Scale - now.Scale
		for i, n := range before.Positive.BucketCounts {
			bucket := before.Positive.Offset + int32(i) //nolint:gosec // there are at most maxBuckets
			counts[bucket>>wider-now.Positive.Offset] -= n
		}
	}
	part.Positive = &metricspb.ExponentialHistogramDataPoint_Buckets{Offset: now.Positive.Offset, BucketCounts: counts}
	return part
}
