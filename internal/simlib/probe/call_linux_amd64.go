package probe

import (
	"bytes"
	"encoding/binary"
)

// A direct call is an opcode, and the distance from the end of the instruction in 32 bits.
const callOpcode, callSize = 0xe8, 5

// nextCandidate returns the next offset above 0 at which a direct call may begin, or the length of the code.
func nextCandidate(code []byte) int {
	before, _, _ := bytes.Cut(code[1:], []byte{callOpcode})
	return 1 + len(before)
}

// callTarget returns the address that the instruction at pc calls, or 0 if it is not a direct call.
func callTarget(instruction []byte, pc uintptr) uintptr {
	if instruction[0] != callOpcode {
		return 0
	}
	return pc + callSize + uintptr(int32(binary.LittleEndian.Uint32(instruction[1:])))
}

func setCallTarget(instruction []byte, pc, target uintptr) {
	binary.LittleEndian.PutUint32(instruction[1:], uint32(target-pc-callSize))
}
