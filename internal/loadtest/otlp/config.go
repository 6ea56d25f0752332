package otlp

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"
)

// Config says where metrics are sent, and how.
type Config struct {
	URL       *url.URL // with the path: http://127.0.0.1:4318/v1/metrics
	Headers   http.Header
	Timeout   time.Duration // of a request
	Interval  time.Duration // between two reports
	Gzip      bool
	Delta     bool // send what is new since the last report, not the sums since the start
	TLS       *tls.Config
	Resource  map[string]string // attributes of everything that is sent
	Transport http.RoundTripper // nil selects a default transport with TLS
}

// temporality is the variable that says whether metrics are sums since the start.
const temporality = "OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE"

// defaultEndpoint is where a collector on this machine listens.
const defaultEndpoint = "http://localhost:4318"

// FromEnvironment returns the configuration in OpenTelemetry's environment variables, or nil if they ask for no
// export. If endpoint is not empty, it overrides the endpoint in the variables.
func FromEnvironment(getenv func(string) string, endpoint string) (*Config, error) {
	// OTEL_EXPORTER_OTLP_METRICS_X takes precedence over OTEL_EXPORTER_OTLP_X.
	of := func(name string) (value, from string) {
		for _, from := range []string{"OTEL_EXPORTER_OTLP_METRICS_" + name, "OTEL_EXPORTER_OTLP_" + name} {
			if value := strings.TrimSpace(getenv(from)); value != "" {
				return value, from
			}
		}
		return "", ""
	}
	kind := strings.ToLower(getenv("OTEL_METRICS_EXPORTER"))
	from := "--otlp"
	if endpoint == "" {
		endpoint, from = of("ENDPOINT")
		if endpoint == "" && strings.Contains(kind, "otlp") {
			endpoint, from = defaultEndpoint, "OTEL_METRICS_EXPORTER"
		}
		off := strings.EqualFold(getenv("OTEL_SDK_DISABLED"), "true") || kind != "" && !strings.Contains(kind, "otlp")
		if endpoint == "" || off {
			return nil, nil
		}
	}
	if protocol, from := of("PROTOCOL"); protocol != "" && protocol != "http/protobuf" {
		return nil, fmt.Errorf("%s is %s: windtunnel sends http/protobuf only, usually to port 4318",
			from, protocol)
	}
	config := &Config{Headers: http.Header{}, Interval: 10 * time.Second, Timeout: 10 * time.Second}
	u, err := url.Parse(endpoint)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return nil, fmt.Errorf("%s is %q, must be a URL, such as http://127.0.0.1:4318", from, endpoint)
	}
	if from != "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT" && !strings.HasSuffix(u.Path, "/v1/metrics") {
		u = u.JoinPath("v1", "metrics")
	}
	config.URL = u
	headers, from := of("HEADERS")
	pairs, err := parsePairs(headers)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", from, err)
	}
	for name, value := range pairs {
		config.Headers.Set(name, value)
	}
	if config.Resource, err = parsePairs(getenv("OTEL_RESOURCE_ATTRIBUTES")); err != nil {
		return nil, fmt.Errorf("OTEL_RESOURCE_ATTRIBUTES: %w", err)
	}
	config.Resource["service.name"] = cmp.Or(getenv("OTEL_SERVICE_NAME"), config.Resource["service.name"], "windtunnel")
	timeout, from := of("TIMEOUT")
	interval := getenv("OTEL_METRIC_EXPORT_INTERVAL")
	compression, compressedBy := of("COMPRESSION")
	config.Gzip = compression == "gzip"
	if compression != "" && compression != "gzip" && compression != "none" {
		return nil, fmt.Errorf("%s is %s, must be gzip or none", compressedBy, compression)
	}
	switch preference := strings.ToLower(strings.TrimSpace(getenv(temporality))); preference {
	case "", "cumulative":
	case "delta", "lowmemory": // these two differ only for kinds of metrics that a job does not have
		config.Delta = true
	default:
		return nil, fmt.Errorf("%s is %s, must be cumulative, delta or lowmemory", temporality, preference)
	}
	if err := errors.Join(milliseconds(&config.Timeout, from, timeout),
		milliseconds(&config.Interval, "OTEL_METRIC_EXPORT_INTERVAL", interval)); err != nil {
		return nil, err
	}
	config.TLS, err = certificates(of)
	return config, err
}

// milliseconds parses a variable, if it is set.
func milliseconds(into *time.Duration, name, value string) error {
	if value == "" {
		return nil
	}
	n, err := strconv.ParseUint(strings.TrimSpace(value), 10, 31)
	if err != nil || n == 0 {
		return fmt.Errorf("%s is %q, must be a number of milliseconds", name, value)
	}
	*into = time.Duration(n) * time.Millisecond
	return nil
}

// parsePairs parses "name=value,name=value", in which values may be percent-encoded.
func parsePairs(text string) (map[string]string, error) {
	pairs := map[string]string{}
	for i, part := range strings.Split(text, ",") {
		if strings.TrimSpace(part) == "" {
			continue
		}
		name, value, found := strings.Cut(part, "=")
		name = strings.TrimSpace(name)
		value, err := url.PathUnescape(strings.TrimSpace(value))
		if !found || name == "" || err != nil { // the value may be a secret
			return nil, fmt.Errorf("part %d must be name=value, with %% written as %%25", i+1)
		}
		pairs[name] = value
	}
	return pairs, nil
}

// certificates returns the TLS configuration. of returns the value and the full name of an OTLP environment variable.
func certificates(of func(string) (string, string)) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if path, from := of("CERTIFICATE"); path != "" {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", from, err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s: %s has no certificate in PEM format", from, path)
		}
	}
	certificate, from := of("CLIENT_CERTIFICATE")
	key, _ := of("CLIENT_KEY")
	if certificate != "" {
		pair, err := tls.LoadX509KeyPair(certificate, key)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", from, err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}
