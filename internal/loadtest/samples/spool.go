package samples

import (
	"fmt"
	"os"
)

// spool is a queue of bytes in a temporary file, which it creates when it is first needed.
type spool struct {
	folder        string // "": the system's folder for temporary files
	file          *os.File
	unlinked      bool  // the file has no name any more
	read, written int64 // offsets in the file
}

// pass moves all blocks from in to out, in order, and then closes out. While out is full, blocks wait in the file.
func (s *spool) pass(in <-chan []byte, out chan<- []byte) (err error) {
	defer close(out)
	defer s.remove()
	var next []byte // the oldest block that waits; nil if none does
	for err == nil && (in != nil || next != nil) {
		to := out
		if next == nil {
			to = nil
		}
		select {
		case to <- next:
			next, err = s.take()
		case block, open := <-in:
			switch {
			case !open:
				in = nil
			case next == nil:
				next = block
			case s.put(block) != nil: // the file cannot be written, so block until out has taken all waiting blocks
				for next != nil {
					out <- next
					next, err = s.take()
				}
				next = block
			}
		}
	}
	for in != nil { // After an error, only drain the channel.
		if _, open := <-in; !open {
			break
		}
	}
	return err
}

func (s *spool) put(block []byte) (err error) {
	if s.file == nil {
		if s.file, err = os.CreateTemp(s.folder, "windtunnel-samples-"); err != nil {
			return err
		}
		s.unlinked = os.Remove(s.file.Name()) == nil // so that a killed process leaves nothing; Windows refuses this
	}
	if _, err = s.file.WriteAt(block, s.written); err == nil {
		s.written += int64(len(block))
	}
	return err
}

// take returns the oldest bytes of the file, or nil if it has none.
func (s *spool) take() ([]byte, error) {
	if s.read == s.written {
		s.read, s.written = 0, 0
		return nil, nil
	}
	block := make([]byte, min(s.written-s.read, blockSize))
	if _, err := s.file.ReadAt(block, s.read); err != nil {
		return nil, fmt.Errorf("rows are missing: %w", err)
	}
	s.read += int64(len(block))
	return block, nil
}

func (s *spool) remove() {
	if s.file == nil {
		return
	}
	_ = s.file.Close()
	if !s.unlinked {
		_ = os.Remove(s.file.Name())
	}
}
