// Added to package runtime by windtunnel: files that a program changes through its memory.

package runtime

import shm "internal/goos"

// seededDiskMapping is memory through which the program may change a file.
type seededDiskMapping struct {
	address, size uintptr // size 0: a free place
	offset        uintptr
	file          uint64
	fd            uintptr // through which it was mapped; it may be closed
	writable      bool
}

// seededDiskMap notes that the program may change a file through its memory.
func seededDiskMap(call *[7]uintptr, address uintptr) {
	const writes, shared, private, fixed, anonymous = 2, 1, 2, 0x10, 0x20
	fd, flags := call[5], call[4]
	if flags&fixed != 0 {
		seededDiskUnmap(address, call[2])
	}
	if flags&private != 0 && flags&shared == 0 || flags&anonymous != 0 || !seededDiskIsFile(fd) {
		return
	}
	if seededFlagsOf(fd)&openAccess == 0 {
		return // it can only read
	}
	s, _ := seededDiskStat(fd)
	m := seededDiskAddMapping(seededDiskMapping{
		address: address, size: alignUp(call[2], physPageSize), offset: call[6], file: s[1], fd: fd,
	})
	if call[3]&writes != 0 {
		m.allowWrites()
	}
}

func seededDiskAddMapping(added seededDiskMapping) *seededDiskMapping {
	for i := range seededDisk.maps {
		if m := &seededDisk.maps[i]; m.size == 0 {
			*m, seededDisk.mapsUsed = added, max(seededDisk.mapsUsed, i+1)
			return m
		}
	}
	print("windtunnel: the program maps more than ", seededDiskMaps, " files that it may change\n")
	throw("windtunnel: too many mappings")
	return nil
}

// seededDiskRemap notes that mremap has given a mapping another address or size.
func seededDiskRemap(call *[7]uintptr, address uintptr) {
	old := seededDiskMapped(call[1])
	if old == nil {
		return
	}
	moved := *old
	moved.address, moved.size, moved.offset = address, alignUp(call[3], physPageSize), old.offset+call[1]-old.address
	seededDiskUnmap(call[1], call[2])
	seededDiskAddMapping(moved)
}

// allowWrites notifies the host that the file may change without a record.
func (m *seededDiskMapping) allowWrites() {
	m.writable = true
	r := seededDiskRecord{Kind: shm.Changed, File: m.file}
	r.add("", "", nil, 0)
}

// seededDiskMapped returns the mapping that has an address, or nil.
func seededDiskMapped(address uintptr) *seededDiskMapping {
	for i := range seededDisk.mapsUsed {
		if m := &seededDisk.maps[i]; m.address <= address && address < m.address+m.size {
			return m
		}
	}
	return nil
}

// seededDiskUnmap forgets a range of addresses, which may be a part of a mapping.
func seededDiskUnmap(address, size uintptr) {
	end := address + alignUp(size, physPageSize)
	for i := range seededDisk.mapsUsed {
		m := &seededDisk.maps[i]
		if m.size == 0 || end <= m.address || m.address+m.size <= address {
			continue
		}
		if m.writable {
			seededDiskReadMaps(m.file, 0)
		}
		tail := *m
		m.size = max(address, m.address) - m.address
		if skipped := end - tail.address; skipped < tail.size {
			tail.address, tail.size, tail.offset = end, tail.size-skipped, tail.offset+skipped
			seededDiskAddMapping(tail)
		}
	}
}

func seededDiskProtect(address, size, protection uintptr) {
	const writes = 2
	for i := range seededDisk.mapsUsed {
		m := &seededDisk.maps[i]
		if m.size != 0 && m.address < address+size && address < m.address+m.size && protection&writes != 0 {
			m.allowWrites()
		}
	}
}

// seededDiskReadMaps has the host read what the program has changed through its memory: of one file, or of all for 0.
// fd has the file open, unless it is 0.
func seededDiskReadMaps(file uint64, fd uintptr) {
	found := false
	for i := range seededDisk.mapsUsed {
		m := &seededDisk.maps[i]
		if m.size == 0 || !m.writable || file != 0 && file != m.file {
			continue
		}
		r := seededDiskRecord{Kind: shm.Changed, File: m.file, Offset: uint64(m.offset), Length: uint64(m.size)}
		r.Open = uint64(m.fd)
		if fd != 0 {
			r.Open = uint64(fd)
		}
		r.add("", "", nil, 0)
		found = true
	}
	if found {
		seededDiskAwait()
	}
}
