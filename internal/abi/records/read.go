package records

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strconv"
	"strings"
	"time"
	"unsafe"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// counters has the layout of the fields at the beginning of shm.Records. Completed counts the tests that have run to
// their end, and Uses has a bit for each facility that the run has used.
type counters struct{ EntriesLen, DumpLen, RaceLen, Deadlocked, Completed, Uses uint64 }

var errDamaged = errors.New("they are damaged")

// Read reads what a test process has reported about its run: the shm.Records at an offset of the memory that it has
// shared with this process.
func Read(memory io.ReaderAt, offset int64) (Log, error) {
	var (
		shared *shm.Records
		c      counters
	)
	err := binary.Read(io.NewSectionReader(memory, offset, int64(unsafe.Sizeof(c))), binary.NativeEndian, &c)
	read := func(at uintptr, size uint64) []byte {
		data := make([]byte, size)
		_, failed := memory.ReadAt(data, offset+int64(at))
		err = errors.Join(err, failed)
		return data
	}
	entries, damaged := decode(read(unsafe.Offsetof(shared.Entries), min(c.EntriesLen, shm.MaxEntries)))
	log := Log{
		Entries: entries, Deadlocked: c.Deadlocked != 0, Completed: int(c.Completed), Uses: shm.Uses(c.Uses),
		Dump: string(read(unsafe.Offsetof(shared.Dump), min(c.DumpLen, shm.MaxDump))),
		Race: stackOf(read(unsafe.Offsetof(shared.Race), min(c.RaceLen, shm.MaxRace))),
	}
	if err := errors.Join(err, damaged); err != nil {
		return Log{}, fmt.Errorf("read the records of a run: %w", err)
	}
	return log, nil
}

func decode(data []byte) (entries []Entry, err error) {
	for len(data) > 0 {
		var e shm.Entry
		size, err := binary.Decode(data, binary.NativeEndian, &e)
		if err != nil {
			return nil, errDamaged
		}
		data = data[size:]
		var parts [3][]byte
		for i, size := range []uint64{e.NameLen, e.TextLen, e.StackLen} {
			if size > uint64(len(data)) {
				return nil, errDamaged
			}
			parts[i], data = data[:size], data[size:]
		}
		entries = append(entries, Entry{
			Kind: Kind(e.Kind), At: time.Duration(e.At), Name: string(parts[0]), Text: string(parts[1]),
			Goroutine: e.Goroutine, Stack: stackOf(parts[2]),
		})
	}
	return entries, nil
}

func stackOf(text []byte) []Frame { return ParseStack(strings.Split(string(text), "\n")) }

// ParseStack reads a stack that has a line for each frame: the function, a tab, and FILE:LINE. It stops at a line that
// is cut off.
func ParseStack(lines []string) (stack []Frame) {
	for _, line := range lines {
		function, place, _ := strings.Cut(line, "\t")
		colon := strings.LastIndexByte(place, ':')
		if colon < 0 {
			break
		}
		number, err := strconv.Atoi(place[colon+1:])
		if err != nil {
			break
		}
		stack = append(stack, Frame{function, filepath.FromSlash(place[:colon]), number})
	}
	return stack
}
