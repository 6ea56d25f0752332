package sqlitefile

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"unicode/utf16"
)

// The format of a page of a B-tree.
const (
	hasRowIDs, isLeaf     = 1, 8  // bits in the type of a page
	innerPage, leafPage   = 5, 13 // the types of the pages of a table with rowids
	leafHeader, innerHead = 8, 12 // the sizes of the page headers, in bytes
)

// treeReader reads B-trees. After an error, it reads zeros.
type treeReader struct {
	Image
	visits int // A tree has each page once, so more visits than pages mean a cycle.
	err    error
}

// cut returns the first n bytes of data, and the rest.
func (r *treeReader) cut(data []byte, n int) (head, rest []byte) {
	if n < 0 || n > len(data) {
		r.err = errDamaged
		return make([]byte, innerHead), nil
	}
	return data[:n], data[n:]
}

func (r *treeReader) page(number uint32) []byte {
	size := r.pageSize()
	r.visits++
	if number == 0 || int(number) > len(r.Image)/size || r.visits > len(r.Image)/size {
		r.err = errDamaged
		return make([]byte, r.usableSize())
	}
	return r.Image[int(number-1)*size:][:r.usableSize()]
}

// walk visits the records of a tree in order. The tree of a table WITHOUT ROWID has records in its inner pages, too.
func (r *treeReader) walk(number uint32, visit func(rowID int64, record []Value)) {
	page := r.page(number)
	head := page[headerOffset(number):]
	kind, pointers := head[0], head[innerHead:]
	if kind&isLeaf != 0 {
		pointers = head[leafHeader:]
	}
	for i := be.Uint16(head[3:]); i > 0 && r.err == nil; i-- { // be is binary.BigEndian
		var pointer, child []byte
		pointer, pointers = r.cut(pointers, 2)
		_, cell := r.cut(page, int(be.Uint16(pointer)))
		if kind&isLeaf == 0 {
			child, cell = r.cut(cell, 4)
			r.walk(be.Uint32(child), visit)
			if kind&hasRowIDs != 0 {
				continue
			}
		}
		var rowID int64
		size, cell := r.varint(cell)
		if kind&hasRowIDs != 0 {
			rowID, cell = r.varint(cell)
		}
		if record := r.record(r.payload(cell, int(size), kind)); r.err == nil {
			visit(rowID, record)
		}
	}
	if kind&isLeaf == 0 && r.err == nil {
		r.walk(be.Uint32(head[leafHeader:]), visit)
	}
}

// headerOffset returns where the header of a page begins.
func headerOffset(page uint32) int {
	if page == 1 {
		return headerSize
	}
	return 0
}

// localSize returns how many bytes of a payload are in its cell. The remaining bytes are in a chain of overflow pages.
func (m Image) localSize(size int, kind byte) int {
	usable := m.usableSize()
	most, least := (usable-12)*64/255-23, (usable-12)*32/255-23
	if kind&hasRowIDs != 0 {
		most = usable - 35
	}
	if size <= most {
		return size
	}
	if local := least + (size-least)%(usable-4); local <= most {
		return local
	}
	return least
}

func (r *treeReader) payload(cell []byte, size int, kind byte) []byte {
	all, next := r.cut(cell, r.localSize(size, kind))
	for all = slices.Clip(all); len(all) < size && r.err == nil; {
		number, _ := r.cut(next, 4)
		next = r.page(be.Uint32(number))
		all = append(all, next[4:min(len(next), 4+min(size-len(all), len(next)))]...)
	}
	return all
}

func (r *treeReader) varint(data []byte) (value int64, rest []byte) {
	for i, b := range data {
		if i == 8 {
			return value<<8 | int64(b), data[i+1:]
		}
		value = value<<7 | int64(b&0x7f)
		if b < 0x80 {
			return value, data[i+1:]
		}
	}
	r.err = errDamaged
	return 0, nil
}

// Value is the content of one column in one row.
type Value struct {
	Type    Type
	Integer int64
	Real    float64
	Bytes   string // the content of a Text, in UTF-8, or of a Blob
}

// Type is a storage class.
type Type uint8

// The types.
const (
	Null Type = iota
	Integer
	Real
	Text
	Blob
)

// The serial types of a record.
const int64Type, realType, zeroType, oneType, firstBlobType = 6, 7, 8, 9, 12

func (r *treeReader) record(payload []byte) (values []Value) {
	size, rest := r.varint(payload)
	types, body := r.cut(rest, int(size)-(len(payload)-len(rest)))
	for len(types) > 0 && r.err == nil {
		var serial int64
		var data []byte
		v := Value{Type: Integer}
		serial, types = r.varint(types)
		switch {
		case serial == 0:
			v.Type = Null
		case serial > 0 && serial <= int64Type:
			data, body = r.cut(body, [...]int{0, 1, 2, 3, 4, 6, 8}[serial])
			v.Integer = int64(int8(data[0]))
			for _, b := range data[1:] {
				v.Integer = v.Integer<<8 | int64(b)
			}
		case serial == realType:
			data, body = r.cut(body, 8)
			v = Value{Type: Real, Real: math.Float64frombits(be.Uint64(data))}
		case serial == zeroType, serial == oneType:
			v.Integer = serial - zeroType
		default:
			data, body = r.cut(body, int(serial-firstBlobType)>>1)
			v = (Value{Type: Blob, Bytes: string(data)})
			if serial%2 == 1 {
				v = Value{Type: Text, Bytes: r.decode(data)}
			}
		}
		values = append(values, v)
	}
	return values
}

// utf16Order returns nil if the text of the database is UTF-8.
func (m Image) utf16Order() binary.ByteOrder {
	return [...]binary.ByteOrder{nil, nil, binary.LittleEndian, be}[m.field(encodingField)&3]
}

func (m Image) decode(text []byte) string {
	order := m.utf16Order()
	if order == nil {
		return string(text)
	}
	units := make([]uint16, len(text)/2)
	_, _ = binary.Decode(text, order, units) // The text is long enough.
	return string(utf16.Decode(units))
}

func (m Image) encode(text string) []byte {
	order := m.utf16Order()
	if order == nil {
		return []byte(text)
	}
	data, _ := binary.Append(nil, order, utf16.Encode([]rune(text))) // Numbers have a fixed size.
	return data
}

// appendVarint appends n as a varint of SQLite. n must be below 2^56.
func appendVarint(to []byte, n int) []byte {
	digits := []byte{byte(n & 0x7f)}
	for n >>= 7; n > 0; n >>= 7 {
		digits = append(digits, byte(n)|0x80)
	}
	slices.Reverse(digits)
	return append(to, digits...)
}

// encodeRecord encodes a short row as a record. Its values must be NULL, integers or text.
func (m Image) encodeRecord(values []Value) []byte {
	var types, body []byte
	for _, v := range values {
		switch text := m.encode(v.Bytes); v.Type {
		case Integer:
			types, body = append(types, int64Type), be.AppendUint64(body, uint64(v.Integer))
		case Text:
			types, body = appendVarint(types, firstBlobType+1+2*len(text)), append(body, text...)
		default:
			types = append(types, 0)
		}
	}
	return slices.Concat([]byte{byte(1 + len(types))}, types, body)
}

// addPage appends an empty page, and returns its number.
func (m *Image) addPage() uint32 {
	*m = append(*m, make([]byte, m.pageSize())...)
	return uint32(len(*m) / m.pageSize())
}

// writePage fills a page of a table's tree with cells that fit. last is the last child of an inner page.
func (m Image) writePage(number uint32, cells [][]byte, last uint32) {
	page := m[int(number-1)*m.pageSize():][:m.usableSize()]
	head, end := page[headerOffset(number):], len(page)
	clear(head)
	pointers := head[leafHeader:]
	head[0] = leafPage
	if last != 0 {
		head[0], pointers = innerPage, head[innerHead:]
		be.PutUint32(head[leafHeader:], last)
	}
	for i, cell := range cells {
		end -= copy(page[end-len(cell):], cell)
		be.PutUint16(pointers[2*i:], uint16(end))
	}
	be.PutUint16(head[3:], uint16(len(cells)))
	be.PutUint16(head[5:], uint16(end)) // 0 stands for 65536.
}

// leafCell returns the cell of a record, and appends its overflow pages.
func (m *Image) leafCell(rowID int, record []byte) []byte {
	local := m.localSize(len(record), leafPage)
	cell := append(appendVarint(appendVarint(nil, len(record)), rowID), record[:local]...)
	parts := slices.Collect(slices.Chunk(record[local:], m.usableSize()-4))
	for i, part := range parts {
		number := m.addPage()
		page := (*m)[len(*m)-m.pageSize():]
		copy(page[4:], part)
		if i+1 < len(parts) {
			be.PutUint32(page, number+1)
		}
		if i == 0 {
			cell = be.AppendUint32(cell, number)
		}
	}
	return cell
}

// writeTree gives a root page a new tree with some rows. The pages of its old tree stay unused.
func (m *Image) writeTree(root uint32, rows [][]Value) {
	const maxChildren = 32 // This many cells fit into the smallest page, even after the header of the file.
	var children [][]byte  // the cells that point to the pages of one level
	var cells [][]byte
	used := leafHeader
	endLeaf := func(lastRowID int) {
		leaf := m.addPage()
		m.writePage(leaf, cells, 0)
		children, cells, used = append(children, appendVarint(be.AppendUint32(nil, leaf), lastRowID)), nil, leafHeader
	}
	for i, row := range rows {
		cell := m.leafCell(i+1, m.encodeRecord(row))
		if used+len(cell)+2 > m.usableSize() {
			endLeaf(i)
		}
		cells, used = append(cells, cell), used+len(cell)+2
	}
	if children == nil && headerOffset(root)+used <= m.usableSize() {
		m.writePage(root, cells, 0)
		return
	}
	endLeaf(len(rows))
	for len(children) > maxChildren {
		var parents [][]byte
		for groups := len(children)/maxChildren + 1; groups > 0; groups-- {
			n, parent := len(children)/groups, m.addPage()
			m.writePage(parent, children[:n-1], be.Uint32(children[n-1]))
			pointer := bytes.Clone(children[n-1])
			be.PutUint32(pointer, parent)
			parents, children = append(parents, pointer), children[n:]
		}
		children = parents
	}
	m.writePage(root, children[:len(children)-1], be.Uint32(children[len(children)-1]))
}
