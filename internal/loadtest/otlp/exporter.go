package otlp

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"time"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	metricspb "go.opentelemetry.io/proto/otlp/metrics/v1"
	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	"google.golang.org/protobuf/proto"
)

// Exporter sends the metrics of one job.
type Exporter struct {
	config  Config
	job     Job
	problem func(error)
	client  *http.Client
	stop    chan struct{}
	ended   chan struct{}
	after   func(time.Duration) <-chan time.Time // time.After

	// The totals that the collector has accepted; with Config.Delta, reports have the differences from them.
	taken    []*metricspb.Metric
	failures int // failed reports since the last success

	busy      error // set if the collector has asked for no reports until busyUntil
	busyUntil time.Time
	said      []string // problems that were reported
}

// Start sends what a job has measured, every Interval, until Stop. problem is called once for each reason why a report
// was not sent, or not accepted.
func Start(config Config, job Job, problem func(error)) *Exporter {
	e := newExporter(config, job, problem)
	go e.run()
	return e
}

func newExporter(config Config, job Job, problem func(error)) *Exporter {
	if config.Transport == nil {
		transport := http.DefaultTransport.(*http.Transport).Clone()
		transport.TLSClientConfig = config.TLS
		config.Transport = transport
	}
	return &Exporter{
		config: config, job: job, problem: problem, after: time.After,
		stop: make(chan struct{}), ended: make(chan struct{}),
		client: &http.Client{Transport: config.Transport, CheckRedirect: func(*http.Request, []*http.Request) error {
			return http.ErrUseLastResponse // Follow no redirect: the headers may have a secret.
		}},
	}
}

// Stop sends the final state, and waits until that has succeeded or failed.
func (e *Exporter) Stop() {
	close(e.stop)
	<-e.ended
	e.client.CloseIdleConnections()
}

const (
	// patience is how many reports in a row may fail before the user is warned. The next report replaces a lost report.
	patience = 3
	// maxLast is how long the last report waits for a collector that responds with Retry-After. maxBackoff is about the
	// longest pause between retries without that header.
	maxLast, maxBackoff = 30 * time.Second, 30 * time.Second
)

func (e *Exporter) run() {
	defer close(e.ended)
	next := e.after(e.config.Interval)
	for {
		select {
		case <-next:
			pause, err := e.report()
			if err != nil && (pause == 0 || e.failures == patience) {
				e.say(err)
			}
			next = e.after(cmp.Or(pause, e.config.Interval))
		case <-e.stop:
			e.sendFinal()
			return
		}
	}
}

// sendFinal sends the final state. No later report can replace it, so it is retried for the duration of the request
// timeout, and for longer if the collector responds with Retry-After.
func (e *Exporter) sendFinal() {
	pause, err := max(0, time.Until(e.busyUntil)), e.busy
	for waited, limit := time.Duration(0), maxLast; ; {
		waited += pause
		if waited > limit {
			e.say(err)
			return
		}
		<-e.after(pause)
		if pause, err = e.report(); err == nil {
			return
		}
		if pause == 0 {
			e.say(err)
			return
		}
		limit = e.config.Timeout
		if e.busy != nil {
			limit = maxLast
		}
	}
}

// say reports a problem, unless it was reported before.
func (e *Exporter) say(err error) {
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err
	}
	if !slices.Contains(e.said, err.Error()) && len(e.said) < 10 {
		e.said = append(e.said, err.Error())
		e.problem(fmt.Errorf("metrics are not sent to %s: %w", e.config.URL.Redacted(), err))
	}
}

// report sends the present state. After an error, pause is the time to wait before a retry, or 0 if a retry cannot
// help.
func (e *Exporter) report() (pause time.Duration, err error) {
	metrics := e.job.metrics(time.Now())
	sent := metrics
	if e.config.Delta {
		sent = deltaSince(e.taken, metrics)
	}
	if len(sent) == 0 {
		return 0, nil
	}
	warning, err := e.send(sent)
	e.busy, e.busyUntil = nil, time.Time{}
	if err == nil {
		e.taken, e.failures = metrics, 0
		if warning != "" {
			e.say(errors.New(warning))
		}
		return 0, nil
	}
	e.failures++
	backoff := min(time.Second<<min(e.failures-1, 10), maxBackoff)
	backoff = backoff/2 + rand.N(backoff) // so that many clients do not come back at once
	var refused *refusal
	switch {
	case !errors.As(err, &refused): // no response
		return backoff, err
	case !refused.retryable:
		return 0, err
	case refused.after > 0:
		e.busy, e.busyUntil = err, time.Now().Add(refused.after)
		return refused.after, err
	}
	return backoff, err
}

// send sends metrics once. The error is a *refusal if the collector has responded.
func (e *Exporter) send(metrics []*metricspb.Metric) (warning string, err error) {
	// OTLP's export request has the same encoding as MetricsData.
	body, err := proto.Marshal(&metricspb.MetricsData{ResourceMetrics: []*metricspb.ResourceMetrics{{
		Resource: &resourcepb.Resource{Attributes: attributes(e.config.Resource)},
		ScopeMetrics: []*metricspb.ScopeMetrics{{
			Scope: &commonpb.InstrumentationScope{Name: "windtunnel", Version: e.job.Version}, Metrics: metrics,
		}},
	}}})
	if err != nil {
		return "", err
	}
	if e.config.Gzip {
		var packed bytes.Buffer
		writer := gzip.NewWriter(&packed)
		_, _ = writer.Write(body) // writing to memory cannot fail
		_ = writer.Close()
		body = packed.Bytes()
	}
	ctx, cancel := context.WithTimeout(context.Background(), e.config.Timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, e.config.URL.String(), bytes.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header = e.config.Headers.Clone()
	request.Header.Set("Content-Type", "application/x-protobuf")
	if e.config.Gzip {
		request.Header.Set("Content-Encoding", "gzip")
	}
	answer, err := e.client.Do(request)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	return readResponse(answer, time.Now())
}
