package sim

import "slices"

// sector is one sector of a file. It is immutable once it is part of a content. So a file, its durable version and its
// unsynced writes share their sectors, and each byte is in memory once.
type sector [sectorSize]byte

var zeroSector = new(sector)

// content is the bytes of a file. The bytes of its last sector beyond size are zero.
type content struct {
	sectors []*sector
	size    int
}

func sectorsFor(size int) int { return (size + sectorSize - 1) / sectorSize }

func (c content) clone() content { return content{slices.Clone(c.sectors), c.size} }

func (c content) equal(other content) bool {
	return c.size == other.size &&
		slices.EqualFunc(c.sectors, other.sectors, func(a, b *sector) bool { return a == b || *a == *b })
}

// edit replaces a sector by a copy, and returns the copy's bytes.
func (c *content) edit(index int) []byte {
	changed := *c.sectors[index]
	c.sectors[index] = &changed
	return changed[:]
}

// resize cuts the content, or pads it with zeros.
func (c *content) resize(size int) {
	count := sectorsFor(size)
	c.sectors = slices.Delete(c.sectors, min(count, len(c.sectors)), len(c.sectors))
	for len(c.sectors) < count {
		c.sectors = append(c.sectors, zeroSector)
	}
	if size < c.size && size%sectorSize > 0 {
		clear(c.edit(count - 1)[size%sectorSize:])
	}
	c.size = size
}

// read fills p from an offset, and returns the number of bytes, which is smaller than len(p) at the content's end.
func (c content) read(p []byte, offset int) (n int) {
	p = p[:min(len(p), max(c.size-offset, 0))]
	for n < len(p) {
		n += copy(p[n:], c.sectors[(offset+n)/sectorSize][(offset+n)%sectorSize:])
	}
	return n
}

// write overwrites a part of the content, which must be long enough.
func (c *content) write(p []byte, offset int) {
	for n := 0; n < len(p); {
		n += copy(c.edit((offset + n) / sectorSize)[(offset+n)%sectorSize:], p[n:])
	}
}

// cut returns a content that has the sectors from first up to, but not including, end.
func (c content) cut(first, end int) content {
	return content{slices.Clone(c.sectors[first:end]), min(end*sectorSize, c.size) - first*sectorSize}
}

// paste overwrites the content from a sector on, and extends it if necessary.
func (c *content) paste(first int, part content) {
	end, whole := first*sectorSize+part.size, part.sectors
	if end >= c.size {
		c.resize(end)
	} else if tail := part.size % sectorSize; tail > 0 { // The content keeps its own bytes after the end of the part.
		last := len(whole) - 1
		copy(c.edit(first+last), whole[last][:tail])
		whole = whole[:last]
	}
	copy(c.sectors[first:], whole)
}

// invert flips each bit of the sector that has the offset, if the content has that sector.
func (c *content) invert(offset int) {
	index := offset / sectorSize
	if index >= len(c.sectors) {
		return
	}
	bytes := c.edit(index)
	for i := range min(sectorSize, c.size-index*sectorSize) {
		bytes[i] ^= 0xff
	}
}
