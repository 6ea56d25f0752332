package http

import (
	"bytes"
	"net/http"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/windtunnel/windtunnel/core/stats"
)

// outgoing is what an HTTP/2 connection has to write, and how much flow control allows. It is embedded in the struct
// named "shared", which is an HTTP/2 connection that many requests use at once.
type outgoing struct {
	queued    []*stream     // streams that are not written yet
	uploading []*stream     // streams whose bodies are not written completely
	unwritten bytes.Buffer  // frames for the next write
	pinged    bool          // a PING has no response yet
	leaving   bool          // GOAWAY is among the frames
	stopped   bool          // nothing more is written
	written   chan struct{} // closed when the writer has ended

	nextID        uint32
	window        int64  // the connection's flow-control window, in bytes
	streamWindow  int64  // the initial window of a new stream
	maxHeaderList uint32 // largest header that the target accepts, in bytes

	encoder *hpack.Encoder
	block   bytes.Buffer        // the encoder's output
	header  []hpack.HeaderField // the header of the current request
}

// writeSize is how many bytes of requests are collected for one write.
const writeSize = 64 << 10

// writeFrames writes until the connection has ended. A request counts as written once it is in the bytes of a write.
func (s *shared) writeFrames() {
	var frames bytes.Buffer
	s.mu.Lock()
	defer s.mu.Unlock()
	defer close(s.written)
	for !s.stopped {
		s.collect()
		if s.unwritten.Len() == 0 {
			s.wakeWriter.Wait()
			// One read may wake many virtual users. Yield to them, so that their next requests share a write.
			s.mu.Unlock()
			runtime.Gosched()
			s.mu.Lock()
			continue
		}
		frames.Reset()
		frames, s.unwritten = s.unwritten, frames
		if s.leaving { // these frames end with GOAWAY
			s.stopped = true
			_ = s.SetWriteDeadline(time.Now().Add(closeTimeout)) // an error will show when writing
		}
		s.mu.Unlock()
		_, err := s.Write(frames.Bytes())
		s.mu.Lock()
		if err != nil { // the reader will get the same error, after the responses that have arrived
			s.stopped = true
			s.refuseMore()
		}
	}
}

// goAway tells the target why the connection is about to be closed (RFC 9113, 6.8), and waits until the writer has
// ended. Only the first call sends a frame.
func (s *shared) goAway(code http2.ErrCode) {
	s.mu.Lock()
	if !s.leaving {
		s.leaving = true
		s.refuseMore()
		_ = s.framer.WriteGoAway(0, code, nil)               // the target has opened no stream
		_ = s.SetWriteDeadline(time.Now().Add(closeTimeout)) // for a write that is blocked
		s.wakeWriter.Signal()
	}
	s.mu.Unlock()
	<-s.written
}

// collect makes frames of the requests that wait, and of as much of their bodies as the target allows.
func (s *shared) collect() {
	for len(s.queued) > 0 && s.unwritten.Len() < writeSize {
		st := s.queued[0]
		s.queued[0], s.queued = nil, s.queued[1:]
		s.open(st)
	}
	if s.nextID > lastStreamID {
		s.refuseMore()
	}
	s.uploading = slices.DeleteFunc(s.uploading, func(st *stream) bool {
		for s.unwritten.Len() < 2*writeSize {
			n := min(int64(len(st.unsent)), frameSize, s.window, st.window)
			if n <= 0 {
				break
			}
			_ = s.framer.WriteData(st.id, n == int64(len(st.unsent)) && len(st.uploads) == 0, st.unsent[:n])
			st.window, s.window = st.window-n, s.window-n
			st.setUnsent(st.unsent[n:])
		}
		return len(st.unsent) == 0
	})
}

// setUnsent records what is left of the current part of the body. If nothing is left, it continues with the next part.
func (st *stream) setUnsent(rest []byte) {
	st.unsent = rest
	if len(rest) == 0 && len(st.uploads) > 0 {
		st.unsent, st.uploads = st.uploads[0], st.uploads[1:]
	}
}

// open makes frames of the header of a request.
func (s *shared) open(st *stream) {
	s.header = st.request.appendFields(s.header[:0])
	size := uint32(0)
	for _, field := range s.header {
		size += field.Size()
	}
	if size > s.maxHeaderList {
		s.end(st, &failure{outcome: stats.Failed, cause: causeLongHeader})
		return
	}
	s.block.Reset()
	for _, field := range s.header {
		_ = s.encoder.WriteField(field)
	}
	st.id, st.uploads, st.window = s.nextID, st.request.uploads(), s.streamWindow
	st.setUnsent(st.request.target.Body)
	s.nextID += 2
	s.streams[st.id] = st
	part := s.block.Next(frameSize)
	_ = s.framer.WriteHeaders(http2.HeadersFrameParam{
		StreamID: st.id, BlockFragment: part, EndStream: len(st.unsent) == 0, EndHeaders: s.block.Len() == 0,
	})
	for s.block.Len() > 0 {
		part = s.block.Next(frameSize)
		_ = s.framer.WriteContinuation(st.id, s.block.Len() == 0, part)
	}
	if len(st.unsent) > 0 {
		s.uploading = append(s.uploading, st)
	}
}

// appendFields appends the HTTP/2 header fields: the fields that the protocol requires, then the target's headers in
// their order.
func (r *Request) appendFields(fields []hpack.HeaderField) []hpack.HeaderField {
	add := func(name, value string) { fields = append(fields, hpack.HeaderField{Name: name, Value: value}) }
	add(":method", r.target.Method)
	add(":authority", r.host)
	if r.target.Method != http.MethodConnect {
		add(":scheme", r.url.Scheme)
		add(":path", r.url.RequestURI())
	}
	if r.hasLength() {
		add("content-length", strconv.Itoa(r.length()))
	}
	for _, h := range r.target.Headers {
		switch name := strings.ToLower(h.Name); {
		case name == "te" && httpguts.HeaderValuesContainsToken([]string{h.Value}, "trailers"):
			add(name, "trailers") // the only value of TE that HTTP/2 allows
		case name != "host" && !isConnectionSpecific(name) && !r.isForProxy(h):
			add(name, strings.Trim(h.Value, " \t"))
		}
	}
	return fields
}
