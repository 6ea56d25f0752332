package overlay

import (
	"encoding/binary"
	"errors"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"unsafe"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// typeArguments matches the type arguments of the function that begins a line, which a traceback leaves out.
var typeArguments = regexp.MustCompile(`(?m)^([^\t\n[]*)\[[^\t\n]*\]`)

// shareOperations tells a run without given delays, through the shared memory, to keep its first operations in the log.
// Other runs of the test may have their delays among these operations.
func (r Run) shareOperations(memory *os.File) error {
	if !r.Operations || len(r.Delays) > 0 {
		return nil
	}
	var run *shm.Run
	counts := shm.OperationCounts{EarlyEnd: shm.MaxOperations}
	return binary.Write(io.NewOffsetWriter(memory, int64(unsafe.Offsetof(run.Operations))), binary.NativeEndian, counts)
}

// readOperations adds the log of operations to a result. The log has two rings: Early, until the first delay, and Late.
// Delays get their stacks from the log, where stacks are seldom truncated.
func readOperations(memory *os.File, result *Result) error {
	var run *shm.Run
	var counts [1]shm.OperationCounts
	base := unsafe.Offsetof(run.Operations)
	if err := readAt(memory, base, counts[:]); err != nil {
		return err
	}
	c := counts[0]
	inEarly := c.Total
	if c.EarlyEnd != 0 {
		inEarly = min(c.Total, c.EarlyEnd)
	}
	early, earlyErr := readRing(memory, base+unsafe.Offsetof(run.Operations.Early), inEarly)
	late, lateErr := readRing(memory, base+unsafe.Offsetof(run.Operations.Late), c.Total-inEarly)
	text := make([]byte, min(c.StackLen, shm.MaxStacks))
	if err := errors.Join(
		earlyErr, lateErr, readAt(memory, base+unsafe.Offsetof(run.Operations.Stacks), text),
	); err != nil {
		return err
	}
	result.Operations, result.Stacks = slices.Concat(early, late), map[uint32]Taken{}
	number := uint32(1)
	for stack := range strings.SplitSeq(string(text), "\x00") {
		lines := strings.Split(typeArguments.ReplaceAllString(stack, "$1[...]"), "\n")
		result.Stacks[number] = Taken{Function: lines[0], Stack: parseStack(lines[1:])}
		number += uint32(len(stack)) + 1
	}
	addPaths(result, number)
	stackOf := map[Delay]uint32{}
	for _, o := range result.Operations {
		if o.Action == shm.IsDelayed {
			stackOf[Delay{Goroutine: o.Goroutine, Point: o.Point}] = o.Stack
		}
	}
	for i, d := range result.Delays {
		if stack := stackOf[Delay{Goroutine: d.Goroutine, Point: d.Point}]; stack != 0 {
			// Taken is a delay with its stack, and Cut says that outer frames are missing from that stack.
			result.Delays[i].Stack, result.Delays[i].Cut = slices.Clone(result.Stacks[stack].Stack), false
			result.Delays[i].File = result.Stacks[stack].File
		}
	}
	return nil
}

// addPaths merges each entry with the action shm.NamesPaths, which has the paths of an operation on a file, into the
// other entries of its point. These entries get a new stack that includes the paths. unused is the first free number
// for a stack.
func addPaths(result *Result, unused uint32) {
	latest, numbers := map[uint32]shm.Operation{}, map[[2]uint32]uint32{} // by goroutine, and by stack and text
	for i, o := range result.Operations {
		named := latest[o.Goroutine]
		if o.Action == shm.NamesPaths {
			latest[o.Goroutine] = o
		} else if named.Stack != 0 && named.Point == o.Point && named.Objects[0] == o.Objects[0] {
			key := [2]uint32{o.Stack, named.Stack}
			if numbers[key] == 0 {
				point := result.Stacks[o.Stack]
				point.File = strings.Split(result.Stacks[named.Stack].Function, "\t")
				result.Stacks[unused], numbers[key] = point, unused
				unused++
			}
			result.Operations[i].Stack, result.Operations[i].Objects = numbers[key], named.Objects
		}
	}
	result.Operations = slices.DeleteFunc(result.Operations, func(o shm.Operation) bool {
		return o.Action == shm.NamesPaths
	})
}

// readRing returns what is left of the entries that were written to a ring, the oldest first.
func readRing(memory *os.File, offset uintptr, written uint64) ([]shm.Operation, error) {
	ring := make([]shm.Operation, min(written, shm.MaxOperations))
	if err := readAt(memory, offset, ring); err != nil || written <= shm.MaxOperations {
		return ring, err
	}
	oldest := written % shm.MaxOperations
	return slices.Concat(ring[oldest:], ring[:oldest]), nil
}
