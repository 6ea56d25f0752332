package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"os"
)

// bbolt trusts what it reads: on a damaged page it may loop for ever, take all memory, or end the process. So the
// structure of a file is checked here first. Each page is read once, and each of its fields is validated before it is
// used.
//
// A file consists of pages. The first two pages hold the roots of the last two transactions; the newest root with a
// valid checksum counts. A branch has a first key and a page for each of its children, and a leaf has keys and values.
// The value of a bucket is the number of its root page, or 0 followed by an inline leaf. Free pages are in a list of
// their own.

// The header of a page has its number, its kind, how many elements it has, and how many pages continue it.
const (
	headerSize  = 16
	elementSize = 16

	branchPage   = 0x01
	leafPage     = 0x02
	freelistPage = 0x10

	bucketElement = 0x01 // the flag of a leaf's element whose value is a bucket

	metaMagic, metaVersion = 0xED0CDAED, 2
	metaSize               = 64
	maxPageSize            = 64 << 10
	maxDepth               = 64 // of the tree; a branch has at least two children
)

var byteOrder = binary.NativeEndian

// meta is the content of a meta page, which the comments here call the root of a transaction.
type meta struct {
	pageSize                        int
	root, freelist, pages, sequence uint64
}

// page is a page together with its overflow pages.
type page struct {
	id     uint64
	kind   uint16
	count  int
	text   []byte // with its header
	follow uint64 // number of overflow pages
}

// checker checks one file.
type checker struct {
	file io.ReaderAt
	meta meta
	used []bool // by page
}

// checkFile returns the first error in the structure of a file to which nobody writes.
func checkFile(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	return checkStructure(file, info.Size())
}

func checkStructure(file io.ReaderAt, size int64) (err error) {
	c := checker{file: file}
	if c.meta, err = readMeta(file); err != nil {
		return err
	}
	if last := c.meta.pages * uint64(c.meta.pageSize); uint64(size) < last {
		return fmt.Errorf("it has %d bytes, and had %d", size, last)
	}
	c.used = make([]bool, c.meta.pages)
	c.used[0], c.used[1] = true, true
	if err := c.checkFreelist(); err != nil {
		return err
	}
	if err := c.checkTree(c.meta.root, nil, nil, 0); err != nil {
		return err
	}
	for id, used := range c.used {
		if !used {
			return fmt.Errorf("page %d is neither used nor free", id)
		}
	}
	return nil
}

// readMeta returns the newer valid root.
func readMeta(file io.ReaderAt) (newest meta, err error) {
	first := make([]byte, headerSize+metaSize)
	if _, err := file.ReadAt(first, 0); err != nil {
		return newest, err
	}
	sizes := []int{int(byteOrder.Uint32(first[headerSize+8:]))}
	for size := 1 << 10; size <= maxPageSize; size *= 2 { // try every page size, in case the first root is damaged
		sizes = append(sizes, size)
	}
	for _, at := range append([]int{0}, sizes...) {
		text := make([]byte, headerSize+metaSize)
		if at > maxPageSize {
			continue
		}
		if _, err := file.ReadAt(text, int64(at)); err != nil {
			continue
		}
		if m, ok := parseMeta(text[headerSize:]); ok && m.sequence >= newest.sequence {
			newest = m
		}
	}
	if newest.pageSize == 0 || newest.pages < 2 || newest.pages > 1<<40 {
		return newest, errors.New("it has no valid root")
	}
	return newest, nil
}

func parseMeta(text []byte) (m meta, ok bool) {
	sum := fnv.New64a()
	_, _ = sum.Write(text[:metaSize-8])
	m = meta{
		pageSize: int(byteOrder.Uint32(text[8:])), root: byteOrder.Uint64(text[16:]),
		freelist: byteOrder.Uint64(text[32:]),
		pages:    byteOrder.Uint64(text[40:]), sequence: byteOrder.Uint64(text[48:]),
	}
	ok = byteOrder.Uint32(text) == metaMagic && byteOrder.Uint32(text[4:]) == metaVersion &&
		byteOrder.Uint64(text[56:]) == sum.Sum64() && m.pageSize >= headerSize+metaSize && m.pageSize <= maxPageSize
	return m, ok
}

// take reads a page, and marks it and its overflow pages as used.
func (c *checker) take(id uint64) (p page, err error) {
	if id < 2 || id >= c.meta.pages {
		return p, fmt.Errorf("there is no page %d", id)
	}
	header := make([]byte, headerSize)
	if _, err := c.file.ReadAt(header, int64(id)*int64(c.meta.pageSize)); err != nil {
		return p, err
	}
	p = page{
		id: id, kind: byteOrder.Uint16(header[8:]), count: int(byteOrder.Uint16(header[10:])),
		follow: uint64(byteOrder.Uint32(header[12:])),
	}
	if found := byteOrder.Uint64(header); found != id || id+p.follow >= c.meta.pages {
		return p, fmt.Errorf("page %d says that it is page %d, and that %d of %d pages continue it", id, found,
			p.follow, c.meta.pages)
	}
	for i := id; i <= id+p.follow; i++ {
		if err := c.use(i); err != nil {
			return p, err
		}
	}
	p.text = make([]byte, (p.follow+1)*uint64(c.meta.pageSize))
	_, err = c.file.ReadAt(p.text, int64(id)*int64(c.meta.pageSize))
	return p, err
}

func (c *checker) use(id uint64) error {
	if c.used[id] {
		return fmt.Errorf("page %d is used twice", id)
	}
	c.used[id] = true
	return nil
}

// checkFreelist marks the free pages as used.
func (c *checker) checkFreelist() error {
	p, err := c.take(c.meta.freelist)
	if err != nil {
		return fmt.Errorf("list of free pages: %w", err)
	}
	ids, count := p.text[headerSize:], uint64(p.count)
	if count == 0xFFFF { // then the first number is the count
		count, ids = byteOrder.Uint64(ids), ids[8:]
	}
	if p.kind != freelistPage || count > uint64(len(ids)/8) {
		return fmt.Errorf("page %d is no list of %d free pages", p.id, count)
	}
	for ; count > 0; count, ids = count-1, ids[8:] {
		id := byteOrder.Uint64(ids)
		if id >= c.meta.pages {
			return fmt.Errorf("page %d is free, but there are %d", id, c.meta.pages)
		}
		if err := c.use(id); err != nil {
			return err
		}
	}
	return nil
}

// checkTree checks a page and all pages below it. Their keys must be in the range [from, to). A nil bound is open.
func (c *checker) checkTree(id uint64, from, to []byte, depth int) error {
	if depth > maxDepth {
		return fmt.Errorf("page %d is more than %d levels deep", id, maxDepth)
	}
	p, err := c.take(id)
	if err != nil {
		return err
	}
	switch p.kind {
	case leafPage:
		return c.checkLeaf(&p, from, to, depth)
	case branchPage:
		return c.checkBranch(&p, from, to, depth)
	}
	return fmt.Errorf("page %d has the unknown kind %#x", id, p.kind)
}

func (c *checker) checkBranch(p *page, from, to []byte, depth int) error {
	keys, children := make([][]byte, p.count), make([]uint64, p.count)
	for i := range p.count {
		element, err := p.element(i)
		if err != nil {
			return err
		}
		if keys[i], err = p.bytes(i, byteOrder.Uint32(element), byteOrder.Uint32(element[4:])); err != nil {
			return err
		}
		children[i] = byteOrder.Uint64(element[8:])
	}
	if p.count == 0 {
		return fmt.Errorf("page %d has no children", p.id)
	}
	if err := p.checkOrder(keys, from, to); err != nil {
		return err
	}
	p.text = nil // only the page's keys are needed for checking its children
	for i, child := range children {
		end := to
		if i+1 < len(keys) {
			end = keys[i+1]
		}
		if err := c.checkTree(child, keys[i], end, depth+1); err != nil {
			return err
		}
	}
	return nil
}

func (c *checker) checkLeaf(p *page, from, to []byte, depth int) error {
	keys := make([][]byte, p.count)
	for i := range p.count {
		element, err := p.element(i)
		if err != nil {
			return err
		}
		flags, at, length := byteOrder.Uint32(element), byteOrder.Uint32(element[4:]), byteOrder.Uint32(element[8:])
		if keys[i], err = p.bytes(i, at, length); err != nil {
			return err
		}
		value, err := p.bytes(i, at+length, byteOrder.Uint32(element[12:]))
		if err == nil && flags&bucketElement != 0 {
			err = c.checkBucket(value, p.id, depth)
		}
		if err != nil {
			return err
		}
	}
	return p.checkOrder(keys, from, to)
}

// checkBucket checks a bucket, which has a root page, or is a leaf within its value.
func (c *checker) checkBucket(value []byte, id uint64, depth int) error {
	const rootSize = 16
	if len(value) < rootSize {
		return fmt.Errorf("page %d has a bucket of %d bytes", id, len(value))
	}
	if root := byteOrder.Uint64(value); root != 0 {
		return c.checkTree(root, nil, nil, depth+1)
	}
	if len(value) < rootSize+headerSize || byteOrder.Uint16(value[rootSize+8:]) != leafPage {
		return fmt.Errorf("page %d has a damaged bucket", id)
	}
	inner := page{id: id, count: int(byteOrder.Uint16(value[rootSize+10:])), text: value[rootSize:]}
	return c.checkLeaf(&inner, nil, nil, depth+1)
}

func (p *page) element(i int) ([]byte, error) {
	at := headerSize + i*elementSize
	if at+elementSize > len(p.text) {
		return nil, fmt.Errorf("page %d has %d elements, more than it has room for", p.id, p.count)
	}
	return p.text[at : at+elementSize], nil
}

// bytes returns the key or value that element i of the page refers to. The offset at is relative to the element.
func (p *page) bytes(i int, at, length uint32) ([]byte, error) {
	begin := uint64(headerSize+i*elementSize) + uint64(at)
	if begin+uint64(length) > uint64(len(p.text)) {
		return nil, fmt.Errorf("element %d of page %d is outside of it", i, p.id)
	}
	return p.text[begin : begin+uint64(length)], nil
}

func (p *page) checkOrder(keys [][]byte, from, to []byte) error {
	for i, key := range keys {
		before := from
		if i > 0 {
			before = keys[i-1]
		}
		order := bytes.Compare(before, key)
		if order > 0 || order == 0 && i > 0 || to != nil && bytes.Compare(key, to) >= 0 {
			return fmt.Errorf("key %d of page %d is out of order", i, p.id)
		}
	}
	return nil
}
