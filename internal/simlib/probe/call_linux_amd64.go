package probe

import "encoding/binary"

// A direct call is an opcode, and the distance from the end of the instruction in 32 bits.
const callOpcode, callSize, callAlignment = 0xe8, 5, 1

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
