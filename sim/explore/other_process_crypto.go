package explore

import (
	cryptorand "crypto/rand"
	"encoding/binary"
	"math/rand/v2"
	"runtime"
	"sync"
)

// seededReader replaces crypto/rand.Reader in a control run, and records who reads it.
type seededReader struct {
	mu     sync.Mutex
	random *rand.ChaCha8
	stack  []uintptr // the stack of the first read
}

// runWithSeededCrypto calls run while crypto/rand follows a seed. It returns the stack of the first read, if any.
// Only a process that serves a RerunRequest may call it, because nothing else runs there.
func runWithSeededCrypto(seed uint64, run func()) []runtime.Frame {
	var key [32]byte
	binary.LittleEndian.PutUint64(key[:], seed)
	reader, original := &seededReader{random: rand.NewChaCha8(key)}, cryptorand.Reader
	cryptorand.Reader = reader
	defer func() { cryptorand.Reader = original }()
	run()
	return reader.callers()
}

// Read implements io.Reader.
func (r *seededReader) Read(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stack == nil {
		r.stack = make([]uintptr, 32)
		r.stack = r.stack[:runtime.Callers(2, r.stack)]
	}
	return r.random.Read(p)
}

// callers returns the calls that have led to the first read.
func (r *seededReader) callers() (callers []runtime.Frame) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for frames, more := runtime.CallersFrames(r.stack), len(r.stack) > 0; more; {
		var f runtime.Frame
		f, more = frames.Next()
		callers = append(callers, runtime.Frame{Function: f.Function, File: f.File, Line: f.Line})
	}
	return callers
}
