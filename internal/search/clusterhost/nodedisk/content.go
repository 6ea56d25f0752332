package nodedisk

import "maps"

const pageSize = 4096

// page is a part of a file. It is never changed once a content has it, so contents share pages.
type page [pageSize]byte

// content is what a file contains. Missing pages are zeros, and so are the bytes beyond its size in the last page.
type content struct {
	size  int64
	pages map[int64]*page // by number
}

func (c *content) clone() content { return content{c.size, maps.Clone(c.pages)} }

// set replaces a page. Nil stands for zeros.
func (c *content) set(number int64, p *page) {
	switch {
	case p == nil || *p == page{}:
		delete(c.pages, number)
	case c.pages == nil:
		c.pages = map[int64]*page{number: p}
	default:
		c.pages[number] = p
	}
}

// overwrite replaces a part of a page, from its byte number start on.
func (c *content) overwrite(number, start int64, data []byte) {
	p := new(page)
	if old := c.pages[number]; old != nil && len(data) < pageSize {
		*p = *old
	}
	copy(p[start:], data)
	c.set(number, p)
}

func (c *content) write(offset int64, data []byte) {
	c.size = max(c.size, offset+int64(len(data)))
	for len(data) > 0 {
		start := offset % pageSize
		n := min(pageSize-start, int64(len(data)))
		c.overwrite(offset/pageSize, start, data[:n])
		offset, data = offset+n, data[n:]
	}
}

func (c *content) resize(size int64) {
	if size < c.size {
		maps.DeleteFunc(c.pages, func(number int64, _ *page) bool { return number*pageSize >= size })
		if tail := c.pages[size/pageSize]; tail != nil {
			kept := tail[:size%pageSize]
			c.set(size/pageSize, nil)
			c.overwrite(size/pageSize, 0, kept)
		}
	}
	c.size = size
}

// invert inverts every bit of n bytes at an offset, as far as the content has them, and returns the result.
func (c *content) invert(offset, n int64) []byte {
	n = min(n, c.size-offset)
	if n <= 0 {
		return nil
	}
	data := make([]byte, n)
	if p := c.pages[offset/pageSize]; p != nil {
		copy(data, p[offset%pageSize:])
	}
	for i := range data {
		data[i] = ^data[i]
	}
	c.write(offset, data)
	return data
}

// change is a change of a file's content that was not synced. The system writes whole pages: a page that reaches the
// disk has everything that the file had there at some moment.
type change struct {
	number    uint64  // the number of the operation that made the change
	resizes   bool    // whether the change only sets the file's size, and has no pages
	firstPage int64   // the number of the first page
	offset    int64   // the offset at which the program has written, if known
	pages     []*page // the content of the pages after the change
	size      int64   // the size of the file after the change
	stack     string  // the program's stack at the change, if known
}

// begin returns the offset of the first byte that has changed, as far as it is known.
func (c *change) begin() int64 { return max(c.offset, c.firstPage*pageSize) }

// end returns the offset after the pages, or the end of the file.
func (c *change) end() int64 { return min(c.size, (c.firstPage+int64(len(c.pages)))*pageSize) }

// grows reports whether the change extends a file of the given size.
func (c *change) grows(size int64) bool {
	return c.resizes && c.size > size || !c.resizes && c.end() > size
}

// applyAll makes the whole change.
func (c *change) applyAll(to *content) (allocates bool) {
	return c.apply(to, c.firstPage*pageSize, c.end())
}

// apply makes the change between two offsets. It reports whether the change resizes the file or allocates pages, and so
// changes metadata too.
func (c *change) apply(to *content, from, until int64) (allocates bool) {
	if c.resizes {
		to.resize(c.size)
		return true
	}
	until = min(until, c.end())
	if from < until && until > to.size {
		to.size, allocates = until, true
	}
	for i, p := range c.pages {
		number := c.firstPage + int64(i)
		start, end := max(from-number*pageSize, 0), min(until-number*pageSize, pageSize)
		if start >= end {
			continue
		}
		allocates = allocates || to.pages[number] == nil
		switch {
		case start == 0 && (end == pageSize || until == c.size):
			to.set(number, p)
		case p == nil:
			to.overwrite(number, start, make([]byte, end-start))
		default:
			to.overwrite(number, start, p[start:end])
		}
	}
	return allocates
}

// without returns what is left of the change when its pages between two offsets are on the disk.
func (c *change) without(from, until int64) []change {
	first := min(max(from/pageSize-c.firstPage, 0), int64(len(c.pages)))
	last := min(max((until+pageSize-1)/pageSize-c.firstPage, first), int64(len(c.pages)))
	before, after := *c, *c
	before.pages, after.pages, after.firstPage = c.pages[:first], c.pages[last:], c.firstPage+last
	var left []change
	for _, part := range []change{before, after} {
		if len(part.pages) > 0 {
			left = append(left, part)
		}
	}
	return left
}
