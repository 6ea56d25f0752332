package http

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/textproto"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
)

// proxy is an HTTP proxy; the zero value means no proxy. Requests without TLS are sent to it with an absolute URL.
// Requests with TLS go through a CONNECT tunnel.
type proxy struct {
	address       string // host and port
	authorization string // the value of the Proxy-Authorization header; "": none
}

const proxyAuthorization = "Proxy-Authorization"

// proxyOf returns the proxy of a valid target. A Proxy-Authorization header of the target takes precedence over the
// credentials in the URL of the proxy.
func proxyOf(t load.Target) proxy {
	u, err := url.Parse(t.Proxy)
	if t.Proxy == "" || err != nil {
		return proxy{}
	}
	port := u.Port()
	if port == "" {
		port = "80"
	}
	p := proxy{address: net.JoinHostPort(u.Hostname(), port)}
	if u.User != nil {
		password, _ := u.User.Password()
		p.authorization = "Basic " + base64.StdEncoding.EncodeToString([]byte(u.User.Username()+":"+password))
	}
	for _, h := range t.Headers {
		if strings.EqualFold(h.Name, proxyAuthorization) {
			p.authorization = h.Value
		}
	}
	return p
}

// usesAbsoluteURL reports whether requests to the origin have an absolute URL in their request line.
func (k originKey) usesAbsoluteURL() bool { return k.proxy.address != "" && !k.needsTunnel() }

func (k originKey) needsTunnel() bool {
	return k.proxy.address != "" && (k.scheme == "https" || k.wantedVersion == load.HTTP2)
}

// isForProxy reports whether a header is meant for the request's proxy, and not for its origin.
func (r *Request) isForProxy(h load.Header) bool {
	return r.origin.proxy.address != "" && strings.EqualFold(h.Name, proxyAuthorization)
}

// proxyError is the response of a proxy that refuses to open a tunnel.
type proxyError struct{ status int }

func (e *proxyError) Error() string {
	if e.status == 0 {
		return "the proxy's response is not HTTP"
	}
	return strings.TrimSpace(fmt.Sprintf("the proxy responded with %d %s", e.status, http.StatusText(e.status)))
}

// maxProxyResponse bounds the response of a proxy to a request for a tunnel, in bytes.
const maxProxyResponse = 64 << 10

// openTunnel asks the proxy for a tunnel to the origin, over the connection tcp to the proxy.
func (k originKey) openTunnel(ctx context.Context, tcp net.Conn) error {
	if deadline, ok := ctx.Deadline(); ok {
		_ = tcp.SetDeadline(deadline) // an error will show when writing
		defer func() { _ = tcp.SetDeadline(time.Time{}) }()
	}
	stop := context.AfterFunc(ctx, func() { _ = tcp.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	var request bytes.Buffer
	fmt.Fprintf(&request, "CONNECT %s HTTP/1.1\r\nHost: %[1]s\r\n", k.address)
	if k.proxy.authorization != "" {
		fmt.Fprintf(&request, "%s: %s\r\n", proxyAuthorization, k.proxy.authorization)
	}
	request.WriteString("\r\n")
	if _, err := tcp.Write(request.Bytes()); err != nil {
		return err
	}
	// Read byte by byte, because what follows the proxy's header comes from the target.
	reader := textproto.NewReader(bufio.NewReaderSize(io.LimitReader(oneByte{tcp}, maxProxyResponse), 16))
	for {
		status, err := readStatus(reader)
		switch {
		case err != nil:
			return err
		case status/100 == 2:
			return nil
		case status/100 != 1 || status == http.StatusSwitchingProtocols:
			return &proxyError{status}
		}
	}
}

var statusLine = regexp.MustCompile(`^HTTP/1\.[0-9] +([0-9]{3})(?: |$)`)

// readStatus reads the head of a response to CONNECT. It ignores all fields: the tunnel begins after the head of any
// 2xx, whatever Content-Length or Transfer-Encoding say (RFC 9110, 9.3.6).
func readStatus(from *textproto.Reader) (int, error) {
	line, err := from.ReadLine()
	if err != nil {
		return 0, err
	}
	found := statusLine.FindStringSubmatch(line)
	if found == nil {
		return 0, &proxyError{}
	}
	for line != "" {
		line, err = from.ReadLine()
		if err != nil {
			return 0, err
		}
	}
	return strconv.Atoi(found[1])
}

// oneByte is a Reader that reads at most one byte at a time.
type oneByte struct{ io.Reader }

func (r oneByte) Read(b []byte) (int, error) { return r.Reader.Read(b[:min(len(b), 1)]) }
