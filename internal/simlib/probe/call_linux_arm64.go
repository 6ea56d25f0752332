package probe

import "encoding/binary"

// A direct call (BL) is an opcode of 6 bits, and the distance in instructions in 26 bits.
const callOpcode, distanceBits, callSize = 0b100101, 26, 4

// nextCandidate returns the next offset above 0 at which a direct call may begin.
func nextCandidate([]byte) int { return callSize }

// callTarget returns the address that the instruction at pc calls, or 0 if it is not a direct call.
func callTarget(instruction []byte, pc uintptr) uintptr {
	word := binary.LittleEndian.Uint32(instruction)
	if word>>distanceBits != callOpcode {
		return 0
	}
	return pc + callSize*uintptr(int32(word<<(32-distanceBits))>>(32-distanceBits))
}

func setCallTarget(instruction []byte, pc, target uintptr) {
	distance := uint32((target-pc)/callSize) % (1 << distanceBits)
	binary.LittleEndian.PutUint32(instruction, callOpcode<<distanceBits|distance)
}
