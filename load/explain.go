package load

import (
	"io"
	"net/http"

	"github.com/windtunnel/windtunnel/core/load"
	loadhttp "github.com/windtunnel/windtunnel/core/load/http"
)

// excerpt is the beginning of a response's body, as far as the function has read it.
type excerpt struct {
	io.ReadCloser
	requests *requests // requests.mu guards the fields below
	part     []byte
	whole    bool
}

// Read implements io.Reader.
func (e *excerpt) Read(p []byte) (int, error) {
	n, err := e.ReadCloser.Read(p)
	e.requests.mu.Lock()
	defer e.requests.mu.Unlock()
	e.part = append(e.part, p[:min(n, load.MaxExchangeBody-len(e.part))]...)
	e.whole = e.whole || err == io.EOF
	return n, err
}

// keepBody keeps what the function reads of a response that will be shown as a failure.
func (r *requests) keepBody(e *exchange, answer *http.Response) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.explains == nil || !r.explains.WantsExchange("", e.Outcome, e.Status, e.Cause) {
		return
	}
	e.body = &excerpt{ReadCloser: answer.Body, requests: r}
	answer.Body = e.body
}

// explain returns the sample of a request. It attaches the request and its response if the recorder wants them as an
// example. Called under the lock.
func (r *requests) explain(e *exchange) load.Sample {
	s := e.Sample
	if r.explains == nil || !r.explains.WantsExchange("", s.Outcome, s.Status, s.Cause) {
		return s
	}
	if e.body == nil {
		e.body = &excerpt{}
	}
	s.Exchange = &load.Exchange{Exchange: loadhttp.Describe(e.request, e.answer, e.body.part, e.body.whole)}
	return s
}
