package generate

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/rows"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
)

// Forbidden is a host to which a team of a generated policy may not send load.
const Forbidden = "bank"

// target draws the request of a workflow. after names the workflows that run before it, whose values the request uses.
// drawIf draws a value only if the run has enabled a group of job options, such as queueing or settings (the options of
// requests). Otherwise it returns the first value.
func (g *Jobs) target(after []string) load.Target {
	t := load.Target{
		Method: "GET", Timeout: time.Second,
		URL: drawIf(g, queueing, "target", "http://shop/", "http://SHOP:80/", "https://shop/", "http://shop:81/",
			"http://"+Forbidden+"/"),
		Provide: []load.Provide{{Name: "token", Header: "X-Token"}, {Name: "cart", Cookie: "cart"}},
	}
	for _, name := range after {
		t.URL += strings.ReplaceAll("${w.token}/${w.cart}/${w.sent}/${w.ok}/${w.failed}/", "w.", name+".")
	}
	if !drawIf(g, settings, "has settings", false, true) {
		return t
	}
	t.Method, t.TypedBody, t.Body = "POST", true, []byte(`{"key": "${key}"}`)
	if len(after) > 0 {
		t.Body = []byte(`{"key": "${key}", "count": "${` + after[0] + `.ok}"}`)
	}
	t.Secrets = []load.Value{{Name: "key", Value: "12345678", JSON: true}}
	t.Headers = []load.Header{{Name: "Content-Type", Value: "application/json"}}
	t.Filled = []load.Value{{Name: "env.TYPE", Value: "application/json"}}
	t.Written = &load.Written{
		URL: t.URL, Headers: []load.Header{{Name: "Content-Type", Value: "${env.TYPE}"}}, Body: string(t.Body),
	}
	t.Provide = append(t.Provide, load.Provide{Name: "p", Pointer: "/id"}, load.Provide{Name: "q", Path: "$.id"},
		load.Provide{Name: "r", Cookie: "id"}, load.Provide{Name: "s", Pattern: "id", Decode: "html", Random: true})
	t.Checks = []load.Check{{Kind: load.CheckHeader, Name: "Server", Want: "shop"}}
	t.Redirects, t.RedirectHosts, t.Resolve = 2, []string{"login"}, []string{"shop:80:127.0.0.1"}
	t.Retries, t.Version, t.NoKeepAlive, t.Connections, t.MaxAnswer = 1, load.HTTP1, true, 8, 1<<20
	switch check.Draw(g.run, g.label+" connects", "by a proxy", "without checks", "with certificates") {
	case "by a proxy":
		t.Proxy = "http://127.0.0.1:3128"
	case "without checks":
		t.Insecure, t.OwnConnections = true, true
		t.Uploads = []load.Upload{{Path: "a.png", Size: 2 << 20, SHA256: []byte{1}, After: []byte{2}}}
	default:
		t.CA, t.Certificate = certificates()
	}
	return t
}

// drawIteration gives some workflows rows of data, generated values and steps.
func (g *Jobs) drawIteration(w *protocol.WorkflowSpec) {
	kind := drawIf(g, iterations, "iterates", "not", "over rows", "over a file", "in steps", "in steps")
	if kind == "not" {
		return
	}
	i := &load.Iteration{Generated: true, Seed: 3, Defined: []load.Value{{Name: "id", Value: "${uuid}"}}}
	i.Rows = rows.Table{Columns: []string{"user"}, Count: 1500, Packed: []byte("only real engines unpack it")}
	w.Target.URL += "${user}/${id}"
	switch kind {
	case "over rows":
		i.Rows.Order, i.Rows.JSON, i.Rows.Once = rows.Shuffled, i.Rows.Columns, !w.Plan.Closed
	case "over a file":
		i.Rows.File = rows.File{
			Path: "users.csv", Size: 9000, Start: 5, Separator: ';', Places: []uint64{1}, Width: 2, Commas: []uint64{0},
		}
		i.RowPer, i.Rows.Offset = load.PerIteration, 10
	default:
		first, second := w.Target, w.Target
		first.Secrets, second.Secrets, first.Filled, second.Filled, second.Provide = nil, nil, nil, nil, nil
		i.Steps = []load.Step{
			{Name: "login", Target: first, Once: w.Plan.Closed, Tags: []load.Tag{{Name: "page", Value: "login"}}},
			{Name: "buy", Target: second, Pause: 200 * time.Millisecond, Spread: load.Spread{Width: time.Millisecond}},
		}
		i.Steps[0].RenewOn, i.Steps[1].Tries, i.Steps[1].TryPause = "401", 3, 100*time.Millisecond
		if w.Plan.Closed {
			i.Steps[0].Every = drawIf(g, iterations, "logs in every", 0, time.Second)
		}
	}
	w.Target.Iteration = i
}

// certificates returns a certificate, alone and together with its private key. Both are the same in every run.
func certificates() (ca, withKey []byte) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	// Neither call fails for this key, whose signatures need no random bytes.
	certificate, _ := x509.CreateCertificate(nil, template, template, key.Public(), key)
	private, _ := x509.MarshalPKCS8PrivateKey(key)
	ca = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})
	return ca, slices.Concat(ca, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))
}
