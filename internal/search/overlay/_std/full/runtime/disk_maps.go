// Added to package runtime by windtunnel: files that a program changes through its memory. "seeded" marks added names.

package runtime

import shm "internal/goos"

// seededDiskMapping is memory through which the program may change a file.
type seededDiskMapping struct {
	address, size uintptr // An unused entry has the size 0.
	offset        uintptr
	file          uint64  // the inode number
	fd            uintptr // The file was mapped through this descriptor, which may be closed by now.
	writable      bool
}

// seededDiskMmap notes that an mmap lets the program change a file. call has the system call's number and arguments.
func seededDiskMmap(call *[7]uintptr, address uintptr) {
	fd, flags := call[5], call[4]
	if flags&linux_MAP_FIXED != 0 {
		seededDiskMunmap(address, call[2])
	}
	private := flags&linux_MAP_PRIVATE != 0 && flags&linux_MAP_SHARED == 0
	if private || flags&linux_MAP_ANONYMOUS != 0 || !seededDiskIsFile(fd) {
		return
	}
	if seededFlagsOf(fd)&linux_O_ACCMODE == 0 {
		return // The mapping can never become writable.
	}
	s, _ := seededFstat(fd) // s[1] is st_ino
	m := seededDiskAddMapping(seededDiskMapping{
		address: address, size: alignUp(call[2], physPageSize), offset: call[6], file: s[1], fd: fd,
	})
	if call[3]&linux_PROT_WRITE != 0 {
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
	print("windtunnel: the program maps more than ", seededDiskMaxMaps, " files that it may change\n")
	throw("windtunnel: too many mappings")
	return nil
}

// seededDiskMremap notes that mremap has given a mapping another address or size.
func seededDiskMremap(call *[7]uintptr, address uintptr) {
	old := seededDiskMapped(call[1])
	if old == nil {
		return
	}
	moved := *old
	moved.address, moved.size, moved.offset = address, alignUp(call[3], physPageSize), old.offset+call[1]-old.address
	seededDiskMunmap(call[1], call[2])
	seededDiskAddMapping(moved)
}

// allowWrites notifies the host that the file may now change without a recorded write.
func (m *seededDiskMapping) allowWrites() {
	m.writable = true
	r := seededDiskRecord{Kind: shm.Changed, File: m.file}
	r.add("", "", nil, 0) // append the record, without names or data, for the host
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

// seededDiskMunmap forgets a range of addresses, which may be a part of a mapping.
func seededDiskMunmap(address, size uintptr) {
	end := address + alignUp(size, physPageSize)
	for i := range seededDisk.mapsUsed {
		m := &seededDisk.maps[i]
		if m.size == 0 || end <= m.address || m.address+m.size <= address {
			continue
		}
		if m.writable {
			seededDiskReadMaps(m.file, 0, seededDisk.memory.Operations)
		}
		tail := *m
		m.size = max(address, m.address) - m.address
		if skipped := end - tail.address; skipped < tail.size {
			tail.address, tail.size, tail.offset = end, tail.size-skipped, tail.offset+skipped
			seededDiskAddMapping(tail)
		}
	}
}

// seededDiskMprotect notes the mappings that mprotect makes writable.
func seededDiskMprotect(address, size, protection uintptr) {
	for i := range seededDisk.mapsUsed {
		m := &seededDisk.maps[i]
		if m.size != 0 && m.address < address+size && address < m.address+m.size && protection&linux_PROT_WRITE != 0 {
			m.allowWrites()
		}
	}
}

// seededDiskReadMaps has the host read what the program has changed through the mappings of a file, or of all files if
// file is 0. fd is a descriptor of the file, or 0. The changes are attributed to the given operation, so that a sync
// covers them even if other goroutines have written while the sync waited.
func seededDiskReadMaps(file uint64, fd uintptr, operation uint64) {
	found := false
	for i := range seededDisk.mapsUsed {
		m := &seededDisk.maps[i]
		if m.size == 0 || !m.writable || file != 0 && file != m.file {
			continue
		}
		r := seededDiskRecord{Kind: shm.Changed, File: m.file, Offset: uint64(m.offset), Length: uint64(m.size)}
		r.Number, r.Open = operation, uint64(m.fd) // Open is a descriptor through which the file may be open
		if fd != 0 {
			r.Open = uint64(fd)
		}
		r.add("", "", nil, 0)
		found = true
	}
	if found {
		seededDiskAwaitHost()
	}
}
