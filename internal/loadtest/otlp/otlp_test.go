package otlp

import (
	"compress/gzip"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metricspb "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// environment returns a getenv function for the given names and values.
func environment(pairs ...string) func(string) string {
	return func(name string) string {
		for i := 0; i < len(pairs); i += 2 {
			if pairs[i] == name {
				return pairs[i+1]
			}
		}
		return ""
	}
}

func TestExportIsOffUnlessAFlagOrVariableEnablesIt(t *testing.T) {
	const endpoint, base = "OTEL_EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:4318"
	for _, off := range [][]string{
		{}, {"OTEL_SERVICE_NAME", "shop"}, {endpoint, base, "OTEL_SDK_DISABLED", "true"},
		{endpoint, base, "OTEL_METRICS_EXPORTER", "none"},
	} {
		config, err := FromEnvironment(environment(off...), "")
		require.NoError(t, err)
		require.Nil(t, config, "%v", off)
	}
	for _, c := range []struct {
		flag string
		env  []string
		url  string
	}{
		{"", []string{endpoint, base}, base + "/v1/metrics"},
		{"", []string{endpoint, base + "/otel/"}, base + "/otel/v1/metrics"},
		{"", []string{"OTEL_EXPORTER_OTLP_METRICS_ENDPOINT", base + "/in", endpoint, base}, base + "/in"},
		{"", []string{"OTEL_METRICS_EXPORTER", "otlp"}, "http://localhost:4318/v1/metrics"},
		{base, []string{endpoint, "http://127.0.0.1:1", "OTEL_SDK_DISABLED", "true"}, base + "/v1/metrics"},
	} {
		config, err := FromEnvironment(environment(c.env...), c.flag)
		require.NoError(t, err)
		require.Equal(t, c.url, config.URL.String())
	}
}

func TestMistakesNameTheirVariable(t *testing.T) {
	for want, env := range map[string][]string{
		"--otlp is \"127.0.0.1:4318\", must be a URL":                    {},
		"OTEL_EXPORTER_OTLP_PROTOCOL is grpc: windtunnel sends http":     {"OTEL_EXPORTER_OTLP_PROTOCOL", "grpc"},
		"OTEL_EXPORTER_OTLP_HEADERS: part 2 must be name=value":          {"OTEL_EXPORTER_OTLP_HEADERS", "a=b,secret"},
		"OTEL_EXPORTER_OTLP_METRICS_TIMEOUT is \"5s\", must be a number": {"OTEL_EXPORTER_OTLP_METRICS_TIMEOUT", "5s"},
		"OTEL_EXPORTER_OTLP_COMPRESSION is zstd":                         {"OTEL_EXPORTER_OTLP_COMPRESSION", "zstd"},
		temporality + " is sum, must be cumulative":                      {temporality, "sum"},
		"OTEL_EXPORTER_OTLP_CERTIFICATE: open":                           {"OTEL_EXPORTER_OTLP_CERTIFICATE", "/none"},
	} {
		at := "http://127.0.0.1:4318"
		if len(env) == 0 {
			at = "127.0.0.1:4318"
		}
		_, err := FromEnvironment(environment(env...), at)
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "secret")
	}
}

// job has 1000 requests of 1 to 1000 ms, one of which failed.
func job() Job {
	var tally stats.Tally
	for i := range 1000 {
		s := stats.Sample{Latency: time.Duration(i+1) * time.Millisecond, Status: 200, BytesSent: 7}
		if i == 500 {
			s.Outcome, s.Status = stats.Failed, 503
		}
		tally.Sent(s)
		tally.Step("pay", s)
		tally.Request(s)
	}
	return Job{ID: "j1", Name: "shop", Version: "v1", Started: time.Unix(1000, 0), Counted: func() []series.Total {
		return []series.Total{{Datacenter: "dc-a", Workflow: "buy\xff", Tally: &tally}}
	}, Tags: func(workflow, step string) map[string]string {
		if step == "" {
			return nil
		}
		return map[string]string{"page": workflow[:3] + " " + step}
	}}
}

func TestACollectorGetsTheFinalState(t *testing.T) {
	var got metricspb.MetricsData
	collector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		unpacked, err := gzip.NewReader(r.Body)
		if err == nil && r.URL.Path == "/v1/metrics" && r.Header.Get("Api-Key") == "a b" {
			var body []byte
			if body, err = io.ReadAll(unpacked); err == nil {
				err = proto.Unmarshal(body, &got)
			}
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		}
	}))
	defer collector.Close()
	config, err := FromEnvironment(environment("OTEL_EXPORTER_OTLP_COMPRESSION", "gzip", "OTEL_RESOURCE_ATTRIBUTES",
		"env=ci", "OTEL_EXPORTER_OTLP_HEADERS", "api-key=a%20b"), collector.URL)
	require.NoError(t, err)
	Start(*config, job(), func(err error) { t.Error(err) }).Stop()

	require.Len(t, got.ResourceMetrics, 1)
	require.Equal(t, "ci", got.ResourceMetrics[0].Resource.Attributes[0].Value.GetStringValue())
	text := map[string]string{}
	for _, m := range got.ResourceMetrics[0].ScopeMetrics[0].Metrics {
		for _, p := range m.GetSum().GetDataPoints() {
			var names []string
			for _, a := range p.Attributes {
				names = append(names, a.Key+"="+a.Value.GetStringValue())
			}
			text[m.Name+" "+strings.Join(names, " ")] = fmt.Sprint(p.GetAsInt())
		}
		for _, p := range m.GetExponentialHistogram().GetDataPoints() {
			text[m.Name] = fmt.Sprint(p.Count)
		}
	}
	const part = "datacenter=dc-a job=j1 name=shop " // attributes are in order
	require.Equal(t, "999", text["windtunnel.job.requests "+part+"outcome=ok workflow=buy\ufffd"], text)
	require.Equal(t, "1", text["windtunnel.job.step.requests "+part+
		"outcome=failed page=buy pay step=pay workflow=buy\ufffd"])
	const sent = "datacenter=dc-a direction=sent job=j1 name=shop workflow=buy\ufffd"
	require.Equal(t, "7000", text["windtunnel.job.traffic "+sent])
	require.Equal(t, "1000", text["windtunnel.job.response_time"])
}

func TestACollectorThatRefusesIsReportedOnce(t *testing.T) {
	collector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "no such tenant", http.StatusUnauthorized)
	}))
	defer collector.Close()
	config, err := FromEnvironment(environment("OTEL_METRIC_EXPORT_INTERVAL", "1"), collector.URL)
	require.NoError(t, err)
	problems := make(chan error, 100)
	e := Start(*config, job(), func(err error) { problems <- err })
	require.ErrorContains(t, <-problems, collector.URL+"/v1/metrics: 401 Unauthorized no such tenant")
	e.Stop()
	require.Empty(t, problems)
}

// answering starts a collector that responds with the given statuses in turn, and then with 200 and a body.
func answering(
	t *testing.T, body, retryAfter string, statuses ...int,
) (url string, received chan *metricspb.MetricsData) {
	received = make(chan *metricspb.MetricsData, 100)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var got metricspb.MetricsData
		text, _ := io.ReadAll(r.Body)
		if err := proto.Unmarshal(text, &got); err != nil {
			t.Error(err)
		}
		w.Header().Set("Content-Type", "application/x-protobuf")
		if n := len(received); n < len(statuses) {
			w.Header().Set("Retry-After", retryAfter)
			w.WriteHeader(statuses[n])
		} else {
			_, _ = io.WriteString(w, body)
		}
		received <- &got
	}))
	t.Cleanup(server.Close)
	return server.URL, received
}

// last has an exporter send its last report, with sleeps that return at once. It returns the pause that the exporter
// asked for before each attempt, and the problems that it reported.
func last(t *testing.T, url string, env ...string) (pauses []time.Duration, problems []string) {
	config, err := FromEnvironment(environment(env...), url)
	require.NoError(t, err)
	e := newExporter(*config, job(), func(err error) { problems = append(problems, err.Error()) })
	e.after = func(d time.Duration) <-chan time.Time {
		pauses = append(pauses, d)
		now := make(chan time.Time, 1)
		now <- time.Time{}
		return now
	}
	e.sendFinal()
	return pauses, problems
}

func TestTheLastReportIsRepeatedAsTheCollectorAsks(t *testing.T) {
	url, received := answering(t, "", "7", 503, 429, 504)
	pauses, problems := last(t, url)
	require.Empty(t, problems)
	require.Equal(t, []time.Duration{0, 7 * time.Second, 7 * time.Second, 7 * time.Second}, pauses)
	require.Len(t, received, 4)

	url, received = answering(t, "", "3600", 503)
	pauses, problems = last(t, url)
	require.Len(t, pauses, 1)
	require.Len(t, received, 1)
	require.Contains(t, problems[0], "503 Service Unavailable")

	url, received = answering(t, "", "", 502, 502)
	pauses, problems = last(t, url)
	require.Empty(t, problems)
	require.Len(t, received, 3)
	require.Greater(t, pauses[2], pauses[1]/3, "the pauses grow, with random jitter")

	for _, status := range []int{400, 413, 500} { // other statuses must not be retried
		url, received = answering(t, "", "1", status)
		_, problems = last(t, url)
		require.Len(t, received, 1)
		require.Len(t, problems, 1)
	}
}

func TestACollectorsRejectionsAreReported(t *testing.T) {
	message := func(number protowire.Number, text []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), text)
	}
	rejected := protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), 9)
	for want, partial := range map[string][]byte{
		"the collector has rejected 9 points: only delta is taken": append(rejected,
			message(2, []byte("only delta\nis taken"))...),
		"the collector warns: old": message(2, []byte("old")),
	} {
		url, _ := answering(t, string(message(1, partial)), "")
		_, problems := last(t, url)
		require.Len(t, problems, 1)
		require.Contains(t, problems[0], want)
	}
}

func TestDeltaReportsAddUp(t *testing.T) {
	url, received := answering(t, "", "", 503)
	config, err := FromEnvironment(environment(temporality, "Delta"), url)
	require.NoError(t, err)
	e := newExporter(*config, job(), func(err error) { t.Error(err) })
	tally := e.job.Counted()[0].Tally
	tally.Steps = nil // each arrival is one request
	_, err = e.report()
	require.Error(t, err, "the first report is refused, so the next must include its counts")
	for range 3 {
		_, err = e.report()
		require.NoError(t, err)
		tally.Request(stats.Sample{Latency: time.Hour, Status: 200}) // needs wider buckets
		tally.Request(stats.Sample{Latency: time.Millisecond, Status: 200})
	}
	<-received
	var counts, sums []uint64
	for range 3 {
		for _, m := range (<-received).ResourceMetrics[0].ScopeMetrics[0].Metrics {
			switch m.Name {
			case "windtunnel.job.response_time":
				p := m.GetExponentialHistogram().DataPoints[0]
				require.Equal(t, delta, m.GetExponentialHistogram().AggregationTemporality)
				inBuckets := p.ZeroCount
				for _, n := range p.Positive.BucketCounts {
					inBuckets += n
				}
				require.Equal(t, p.Count, inBuckets)
				counts = append(counts, p.Count)
			case "windtunnel.job.requests":
				sums = append(sums, uint64(m.GetSum().DataPoints[0].GetAsInt()))
			}
		}
	}
	require.Equal(t, []uint64{1000, 2, 2}, counts)
	require.Equal(t, []uint64{999, 2, 2}, sums)
}

// A backend computes quantiles from the buckets.
func TestBucketsContainTheirTimes(t *testing.T) {
	for _, longest := range []time.Duration{time.Millisecond, time.Second, 100 * time.Hour} {
		var s stats.Sketch
		s.Add(0)
		for d := time.Microsecond; d < longest; d += 1 + d/7 {
			s.Add(d)
		}
		h := histogram(&s)
		require.EqualValues(t, 1, h.ZeroCount)
		require.LessOrEqual(t, len(h.Positive.BucketCounts), maxBuckets)
		base, rank, seen := math.Exp2(math.Exp2(-float64(h.Scale))), uint64(float64(s.Count())*0.9), h.ZeroCount
		for i, n := range h.Positive.BucketCounts {
			seen += n
			if seen > rank {
				upper := math.Pow(base, float64(int(h.Positive.Offset)+i+1))
				require.InEpsilon(t, s.Quantile(0.9).Seconds(), upper, base-1+0.16, "at scale %d", h.Scale)
				break
			}
		}
		for _, n := range h.Positive.BucketCounts {
			h.Count -= n
		}
		require.Equal(t, h.ZeroCount, h.Count, "each time is in one bucket")
	}
}

func TestReferencePageListsTheMetrics(t *testing.T) {
	const path, begin, end = "../../../docs/reference/results.md", "<!-- otlp: generated -->\n", "<!-- end -->"
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	before, rest, found := strings.Cut(string(text), begin)
	require.True(t, found)
	_, after, _ := strings.Cut(rest, end)
	table := "| metric | unit | attributes | |\n|---|---|---|---|\n"
	for _, m := range Metrics() {
		table += fmt.Sprintf("| `%s` | %s | %s | %s |\n", m.Name, m.Unit, strings.Join(m.Attributes, ", "), m.Help)
	}
	fresh := before + begin + table + end + after
	if need.Write() {
		require.NoError(t, os.WriteFile(path, []byte(fresh), 0o644))
		return
	}
	require.Equal(t, fresh, string(text), "stale: run go test ./internal/loadtest/otlp -write")
}
