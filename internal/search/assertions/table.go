package assertions

import (
	"bytes"
	"debug/elf"
	"debug/macho"
	"debug/pe"
	"fmt"
	"io"
	"os"
)

// lineTable returns the part of a binary with the names of its functions and files.
func lineTable(binary string) ([]byte, error) {
	file, err := os.Open(binary)
	if err != nil {
		return nil, fmt.Errorf("look for assertions: %w", err)
	}
	defer file.Close()
	table, err := readTable(file)
	if err == nil && table == nil {
		err = fmt.Errorf("look for assertions: %s has no table of lines", binary)
	}
	return table, err
}

// readTable returns Go's line table (pclntab) of an ELF, Mach-O or PE file, or nil if the file has none.
func readTable(file io.ReaderAt) ([]byte, error) {
	if linux, err := elf.NewFile(file); err == nil {
		for _, name := range []string{".gopclntab", ".data.rel.ro.gopclntab"} {
			if section := linux.Section(name); section != nil {
				return section.Data()
			}
		}
	}
	if darwin, err := macho.NewFile(file); err == nil && darwin.Section("__gopclntab") != nil {
		return darwin.Section("__gopclntab").Data()
	}
	if windows, err := pe.NewFile(file); err == nil && windows.Section(".rdata") != nil {
		// On Windows the table has no section, and symbols may be stripped. Search for the last occurrence of its
		// header, because the table follows the program's constants.
		header := "\xf1\xff\xff\xff\x00\x00\x01\x08"
		if windows.Machine == pe.IMAGE_FILE_MACHINE_ARM64 {
			header = "\xf1\xff\xff\xff\x00\x00\x04\x08"
		}
		data, err := windows.Section(".rdata").Data()
		if at := bytes.LastIndex(data, []byte(header)); at >= 0 {
			return data[at:], err
		}
	}
	return nil, nil
}
