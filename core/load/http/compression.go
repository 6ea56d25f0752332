package http

import (
	"bufio"
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/zstd"
)

// decompressed decodes the Content-Encoding of a body, or of its first part if whole is false. It returns at most
// MaxKept bytes; all reports whether they are the whole body. ok is false if the encoding is unknown, or the body is
// not in that encoding.
func decompressed(header http.Header, body []byte, whole bool) (part []byte, all, ok bool) {
	if header["Content-Encoding"] == nil || len(body) == 0 { // The response to HEAD names an encoding, too.
		return body, whole, true
	}
	encodings := strings.Split(strings.Join(header.Values("Content-Encoding"), ","), ",")
	for _, encoding := range slices.Backward(encodings) { // decode in the reverse order of encoding
		encoding = strings.ToLower(strings.TrimSpace(encoding))
		if encoding == "" || encoding == "identity" {
			continue
		}
		reader, err := decompressor(encoding, bytes.NewReader(body))
		if err != nil {
			return nil, false, false
		}
		body, all, err = keepUpTo(MaxKept, reader)
		endsWithPart := !whole && len(body) > 0 && errors.Is(err, io.ErrUnexpectedEOF)
		if err != nil && !endsWithPart {
			return nil, false, false
		}
		whole = whole && all
	}
	return body, whole, true
}

var errUnknownEncoding = errors.New("unknown content encoding")

// decompressor returns a reader that decodes an encoding.
func decompressor(encoding string, from io.Reader) (io.Reader, error) {
	switch encoding {
	case "gzip", "x-gzip":
		return gzip.NewReader(from)
	case "deflate":
		return inflater(from)
	case "br":
		return brotli.NewReader(from), nil
	case "zstd":
		decoder, err := zstd.NewReader(from, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(8<<20))
		if err != nil {
			return nil, err
		}
		return decoder.IOReadCloser(), nil
	}
	return nil, errUnknownEncoding
}

// inflater decodes "deflate", which is the format of zlib (RFC 9110, 8.4.1.2). Some servers leave out its header;
// browsers read both.
func inflater(from io.Reader) (io.Reader, error) {
	buffered := bufio.NewReader(from)
	start, _ := buffered.Peek(2) // an error shows when reading
	// RFC 1950, 2.2: a zlib header has method 8 and a window of at most 2^15 bytes, and is a multiple of 31.
	if len(start) == 2 && start[0]&0x8f == 8 && (uint(start[0])<<8|uint(start[1]))%31 == 0 {
		return zlib.NewReader(buffered)
	}
	return flate.NewReader(buffered), nil
}
