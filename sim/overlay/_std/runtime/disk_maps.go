// Added to package runtime by windtunnel: files that a program changes through its memory.

package runtime

import shm "internal/goos"

// seededDiskMapping is memory through which the program may change a file.
type seededDiskMapping struct {
	address, size uintptr // size 0: a free place
	offset        uintptr
	file          uint64
	writable      bool
}

// seededDiskMap notes that the program may change a file through its memory.
func seededDiskMap(call *[7]uintptr, address uintptr) {
	const writes, shared, private, anonymous, getFlags, access = 2, 1, 2, 0x20, 3, 3
	if call[4]&private != 0 && call[4]&shared == 0 || call[4]&anonymous != 0 || !seededDiskIsFile(call[5]) {
		return
	}
	if flags, _ := seededSystemCall(diskFcntl, call[5], getFlags, 0, 0); flags&access == 0 {
		return // it can only read
	}
	s, _ := seededDiskStat(call[5])
	for i := range seededDisk.maps {
		if m := &seededDisk.maps[i]; m.size == 0 {
			*m = seededDiskMapping{address: address, size: (call[2] + 4095) &^ 4095, offset: call[6], file: s[1]}
			if call[3]&writes != 0 {
				m.allowWrites()
			}
			return
		}
	}
	print("windtunnel: the program maps more than ", seededDiskMaps, " files that it may change\n")
	throw("windtunnel: too many mappings")
}

// allowWrites notifies the host that the file may change without a record.
func (m *seededDiskMapping) allowWrites() {
	m.writable = true
	r := seededDiskRecord{Kind: shm.Changed, File: m.file}
	r.add("", "", nil, 0)
}

// seededDiskMapped returns the mapping that has an address, or nil.
func seededDiskMapped(address uintptr) *seededDiskMapping {
	for i := range seededDisk.maps {
		if m := &seededDisk.maps[i]; m.address <= address && address < m.address+m.size {
			return m
		}
	}
	return nil
}

func seededDiskUnmap(address uintptr) {
	m := seededDiskMapped(address)
	if m == nil || m.address != address {
		return
	}
	if m.writable {
		seededDiskReadMaps(m.file)
	}
	m.size = 0
}

func seededDiskProtect(address, size, protection uintptr) {
	const writes = 2
	for i := range seededDisk.maps {
		m := &seededDisk.maps[i]
		if m.size != 0 && m.address < address+size && address < m.address+m.size && protection&writes != 0 {
			m.allowWrites()
		}
	}
}

// seededDiskReadMaps has the host read what the program has changed through its memory: of one file, or of all for 0.
func seededDiskReadMaps(file uint64) {
	found := false
	for i := range seededDisk.maps {
		m := &seededDisk.maps[i]
		if m.size == 0 || !m.writable || file != 0 && file != m.file {
			continue
		}
		r := seededDiskRecord{Kind: shm.Changed, File: m.file, Offset: uint64(m.offset), Length: uint64(m.size)}
		r.add("", "", nil, 0)
		found = true
	}
	if found {
		seededDiskAwait()
	}
}
