package http

import (
	"errors"
	"io"
	"math"
	"net/http"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// errMalformed is the error for a response or a frame that HTTP/2 does not allow.
var errMalformed = errors.New(causeMalformed)

// maxUnwritten bounds the queued replies to a target that sends frames but does not read, in bytes.
const maxUnwritten = 4 << 20

// incoming is the state of the reader of an HTTP/2 connection.
type incoming struct {
	settingsResult chan error // receives nil once the target's settings allow a stream, or else an error
	consumed       uint32     // bytes received since the connection's flow-control window was last extended

	decoder    *hpack.Decoder
	fields     []hpack.HeaderField // the fields of the current header
	fieldsSize uint32              // the size of fields, in bytes
	endsStream bool                // no body follows the current header
}

// timedReader reads from an HTTP/2 connection that requests share (type shared), and records the time of the last read.
type timedReader struct{ *shared }

func (r timedReader) Read(b []byte) (int, error) {
	n, err := r.Conn.Read(b)
	r.lastRead.Store(int64(r.origin.client.env.Now()))
	return n, err
}

// readFrames reads until the connection fails or is closed, and then ends its streams.
func (s *shared) readFrames() {
	err := s.readSettings()
	s.settingsResult <- err
	for err == nil {
		err = s.readFrame()
	}
	s.mu.Lock()
	s.refuseMore()
	for _, st := range s.streams {
		s.failStream(st, err)
	}
	s.mu.Unlock()
	s.goAway(codeOf(err))
	s.tcp.Conn.Close()
}

// readSettings reads the target's first frame, and more until it allows a stream.
func (s *shared) readSettings() error {
	frame, err := s.framer.ReadFrame()
	if isAlert(err) {
		return err
	}
	if _, is := frame.(*http2.SettingsFrame); !is {
		return errNoHTTP2
	}
	if err := s.process(frame); err != nil {
		return err
	}
	for s.limit.Load() == 0 {
		if s.closed.Load() {
			return errNoStreams
		}
		if err := s.readFrame(); err != nil {
			return errNoStreams
		}
	}
	return nil
}

func (s *shared) readFrame() error {
	frame, err := s.framer.ReadFrame()
	if err != nil {
		return err
	}
	return s.process(frame)
}

// codeOf returns the code with which the error of the reader ends a connection (RFC 9113, 5.4.1).
func codeOf(err error) http2.ErrCode {
	var (
		connection http2.ConnectionError
		stream     http2.StreamError
	)
	switch {
	case errors.As(err, &connection):
		return http2.ErrCode(connection)
	case errors.As(err, &stream):
		return stream.Code
	case errors.Is(err, http2.ErrFrameTooLarge):
		return http2.ErrCodeFrameSize
	case errors.Is(err, errMalformed), errors.Is(err, errNoHTTP2):
		return http2.ErrCodeProtocol
	}
	return http2.ErrCodeNo
}

// process applies a frame. An error ends the connection. Frames of streams that have ended are ignored.
func (s *shared) process(frame http2.Frame) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := s.streams[frame.Header().StreamID]
	switch f := frame.(type) {
	case *http2.HeadersFrame:
		s.fields, s.fieldsSize, s.endsStream = s.fields[:0], 0, f.StreamEnded()
		err = s.takeFragment(st, f.HeaderBlockFragment(), f.HeadersEnded())
	case *http2.ContinuationFrame:
		err = s.takeFragment(st, f.HeaderBlockFragment(), f.HeadersEnded())
	case *http2.DataFrame:
		s.takeData(st, f)
	case *http2.RSTStreamFrame:
		s.takeReset(st, f.ErrCode)
	case *http2.WindowUpdateFrame:
		if f.StreamID == 0 {
			s.window += int64(f.Increment)
		} else if st != nil {
			st.window += int64(f.Increment)
		}
	case *http2.SettingsFrame:
		if !f.IsAck() {
			err = f.ForeachSetting(s.takeSetting)
			_ = s.framer.WriteSettingsAck()
		}
	case *http2.PingFrame:
		if f.IsAck() {
			s.pinged = false
		} else {
			_ = s.framer.WritePing(true, f.Data)
		}
	case *http2.GoAwayFrame:
		s.takeGoAway(f.LastStreamID)
	case *http2.PushPromiseFrame: // our settings disable server push
		err = errMalformed
	}
	if s.unwritten.Len() > maxUnwritten {
		return errMalformed
	}
	if s.unwritten.Len() > 0 || len(s.uploading) > 0 {
		s.wakeWriter.Signal()
	}
	return err
}

func (s *shared) takeSetting(setting http2.Setting) error {
	if err := setting.Valid(); err != nil {
		return err
	}
	switch setting.ID {
	case http2.SettingMaxConcurrentStreams:
		if !s.closed.Load() {
			s.limit.Store(int64(setting.Val))
		}
	case http2.SettingInitialWindowSize:
		for _, st := range s.streams {
			st.window += int64(setting.Val) - s.streamWindow
		}
		s.streamWindow = int64(setting.Val)
	case http2.SettingHeaderTableSize:
		s.encoder.SetMaxDynamicTableSize(setting.Val)
	case http2.SettingMaxHeaderListSize:
		s.maxHeaderList = setting.Val
	}
	return nil
}

// takeGoAway ends the streams that the target will not process (RFC 9113, 6.8).
func (s *shared) takeGoAway(last uint32) {
	s.refuseMore()
	for id, st := range s.streams {
		if id > last && st.incomingReply.Status == 0 {
			s.end(st, &failure{outcome: stats.Failed, cause: causeGoAway, written: true, resends: resendsOfHTTP2})
		}
	}
}

// takeReset ends a stream that the target has reset. Only a refused stream has certainly not been processed (RFC 9113,
// 8.7).
func (s *shared) takeReset(st *stream, code http2.ErrCode) {
	switch {
	case st == nil:
	case st.incomingReply.Status != 0:
		s.failStream(st, io.ErrUnexpectedEOF)
	case code == http2.ErrCodeRefusedStream:
		s.end(st, &failure{outcome: stats.Failed, cause: causeRefusedStream, written: true, resends: resendsOfHTTP2})
	default:
		s.end(st, &failure{outcome: stats.Unknown, cause: causeResetStream, written: true})
	}
}

// addField collects a decoded header field, unless the header is too large. The HPACK decoder calls it.
func (s *shared) addField(field hpack.HeaderField) {
	s.fieldsSize = min(s.fieldsSize+field.Size(), math.MaxInt32)
	if s.fieldsSize <= maxHeader {
		s.fields = append(s.fields, field)
	}
}

// takeFragment decodes a part of a header. It does so even for a stream that has ended, because the compression of
// later headers refers to it.
func (s *shared) takeFragment(st *stream, fragment []byte, last bool) error {
	if _, err := s.decoder.Write(fragment); err != nil {
		return http2.ConnectionError(http2.ErrCodeCompression)
	}
	if s.fieldsSize > maxHeader {
		return errMalformed
	}
	if !last {
		return nil
	}
	if err := s.decoder.Close(); err != nil {
		return http2.ConnectionError(http2.ErrCodeCompression)
	}
	if st == nil {
		return nil
	}
	isTrailer := st.incomingReply.Status != 0
	switch head, ok := parseHead(s.fields); {
	case isTrailer && s.endsStream && areValid(s.fields):
	case isTrailer || !ok || head.status < http.StatusOK && s.endsStream:
		s.refuse(st)
		return nil
	case head.status >= http.StatusOK:
		st.incomingReply.firstByteAt = core.Instant(s.lastRead.Load())
		st.takeHeader(head, s.fields[1:])
	}
	if s.endsStream {
		s.complete(st)
	}
	return nil
}

// takeHeader begins the response. It builds a map of the header fields only if they will be read.
func (st *stream) takeHeader(head responseHead, fields []hpack.HeaderField) {
	got, status := st.incomingReply, head.status
	got.Status, st.keep, st.length = status, got.keep, head.length
	if st.request.target.Method == http.MethodHead || status == http.StatusNotModified ||
		status == http.StatusNoContent {
		st.length = 0 // whatever the header says (RFC 9113, 8.1.1)
	}
	if !got.noHeader || head.hasCookie || isRedirect(status) || got.keep > 0 || got.needsFullRead(status) {
		got.Header = make(http.Header, len(fields))
		for _, field := range fields {
			got.Header.Add(field.Name, field.Value)
		}
		if st.keep < load.MaxExchangeBody && got.needsFullRead(status) {
			st.keep = load.MaxExchangeBody
		}
	}
	st.keep = int(min(int64(st.keep), MaxKept, st.maxAnswer()))
}

// maxAnswer returns how many bytes of the response's body are read at most.
func (st *stream) maxAnswer() int64 {
	return st.request.maxAnswer(st.sharedConn.origin.client.config.MaxAnswer)
}

// takeData handles a DATA frame: it counts the bytes, and keeps as much of the body as the request asks for.
func (s *shared) takeData(st *stream, f *http2.DataFrame) {
	s.consumed += f.Length
	if s.consumed >= ownWindow/4 {
		_ = s.framer.WriteWindowUpdate(0, s.consumed)
		s.consumed = 0
	}
	if st == nil {
		return
	}
	data, got := f.Data(), st.incomingReply
	st.received += int64(len(data))
	if got.Status == 0 || st.length >= 0 && st.received > st.length {
		s.refuse(st)
		return
	}
	got.Body = append(got.Body, data[:min(len(data), st.keep-len(got.Body))]...)
	if f.StreamEnded() {
		s.complete(st)
	} else if st.received > st.maxAnswer() {
		s.reset(st)
		s.end(st, nil)
	}
}

// complete finishes a stream after the target has sent the end of its response.
func (s *shared) complete(st *stream) {
	if len(st.unsent) > 0 { // the target has responded before the whole request body was sent
		s.reset(st)
	}
	if st.received < st.length {
		s.failStream(st, io.ErrUnexpectedEOF)
		return
	}
	st.incomingReply.Whole = st.keep > 0 && st.received <= int64(st.keep)
	if st.incomingReply.Whole && st.incomingReply.Body == nil {
		st.incomingReply.Body = []byte{}
	}
	s.end(st, nil)
}

// refuse ends a stream whose response is malformed (RFC 9113, 8.1.1).
func (s *shared) refuse(st *stream) {
	_ = s.framer.WriteRSTStream(st.id, http2.ErrCodeProtocol)
	s.failStream(st, errMalformed)
}
