// Command winedll prints bcryptprimitives.dll for .ci/wine/run.
//
// Go's runtime takes random numbers from that library, which Wine lacks before 8.15. The substitute has no code: it
// forwards ProcessPrng to RtlGenRandom, which has the same parameters.
//
// The file is a PE image for amd64 with two pages: the headers, and a section with the export directory.
//
//simvet:outside it is a tool of CI
package main

import (
	"debug/pe"
	"encoding/binary"
	"log"
	"os"
	"unsafe"
)

// page is the size of the headers and of the only section, in the file and in memory.
const page = 4096

type headers struct {
	dosMagic        [60]byte
	signatureOffset uint32
	signature       [4]byte
	file            pe.FileHeader
	optional        pe.OptionalHeader64
	section         pe.SectionHeader32
}

// exports is an IMAGE_EXPORT_DIRECTORY, followed by its three tables, each with one entry, and by their strings.
type exports struct {
	_                                       [3]uint32
	library, firstOrdinal, functions, names uint32
	functionTable, nameTable, ordinalTable  uint32

	function, name, ordinal              uint32
	libraryText, nameText, forwarderText [32]byte
}

func newHeaders() headers {
	var h headers
	copy(h.dosMagic[:], "MZ")
	h.signatureOffset = uint32(unsafe.Offsetof(h.signature))
	copy(h.signature[:], "PE")
	h.file = pe.FileHeader{
		Machine: pe.IMAGE_FILE_MACHINE_AMD64, NumberOfSections: 1,
		SizeOfOptionalHeader: uint16(binary.Size(h.optional)),
		Characteristics:      pe.IMAGE_FILE_DLL | pe.IMAGE_FILE_EXECUTABLE_IMAGE | pe.IMAGE_FILE_LARGE_ADDRESS_AWARE,
	}
	h.optional = pe.OptionalHeader64{
		Magic: 0x20b, ImageBase: 0x180000000, SectionAlignment: page, FileAlignment: page,
		SizeOfHeaders: page, SizeOfImage: 2 * page, NumberOfRvaAndSizes: uint32(len(h.optional.DataDirectory)),
		Subsystem: pe.IMAGE_SUBSYSTEM_WINDOWS_CUI, MajorSubsystemVersion: 6,
		DllCharacteristics: pe.IMAGE_DLLCHARACTERISTICS_DYNAMIC_BASE | pe.IMAGE_DLLCHARACTERISTICS_NX_COMPAT,
	}
	h.optional.DataDirectory[pe.IMAGE_DIRECTORY_ENTRY_EXPORT] = pe.DataDirectory{VirtualAddress: page, Size: page}
	h.section = pe.SectionHeader32{
		VirtualAddress: page, VirtualSize: page, PointerToRawData: page, SizeOfRawData: page,
		Characteristics: pe.IMAGE_SCN_CNT_INITIALIZED_DATA | pe.IMAGE_SCN_MEM_READ,
	}
	copy(h.section.Name[:], ".edata")
	return h
}

func newExports() exports {
	e := exports{firstOrdinal: 1, functions: 1, names: 1}
	e.library = page + uint32(unsafe.Offsetof(e.libraryText))
	e.functionTable = page + uint32(unsafe.Offsetof(e.function))
	e.nameTable = page + uint32(unsafe.Offsetof(e.name))
	e.ordinalTable = page + uint32(unsafe.Offsetof(e.ordinal))
	e.name = page + uint32(unsafe.Offsetof(e.nameText))
	e.function = page + uint32(unsafe.Offsetof(e.forwarderText)) // An address inside the directory is a forwarder.
	copy(e.libraryText[:], "bcryptprimitives.dll")
	copy(e.nameText[:], "ProcessPrng")
	copy(e.forwarderText[:], "advapi32.SystemFunction036")
	return e
}

func main() {
	image := make([]byte, 2*page)
	for i, part := range []any{newHeaders(), newExports()} {
		if _, err := binary.Encode(image[i*page:], binary.LittleEndian, part); err != nil {
			log.Fatal(err)
		}
	}
	if _, err := os.Stdout.Write(image); err != nil {
		log.Fatal(err)
	}
}
