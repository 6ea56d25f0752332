package convert

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// kind is the type of a JSON value, by its name in JSON Schema.
type kind string

const (
	kindNull   kind = "null"
	kindString kind = "string"
	kindNumber kind = "number"
	kindBool   kind = "boolean"
	kindList   kind = "array"
	kindObject kind = "object"
)

// node is a value of an input file that records whether the conversion has used it. An accessor marks a node only if it
// has the expected type, so a field that is unknown, malformed or forgotten stays unread, and is reported.
//
// A nil node is a missing field: its accessors return zero values.
type node struct {
	kind     kind
	key      string // the key in an object, the index in a list, or the file name of a root
	scalar   string // a string, number or boolean as it is written
	parent   *node
	children []*node
	byKey    map[string]*node // built on demand for large objects

	read   bool // the node is converted, or named in a comment of the generated job file
	opened bool // the node is read only as a container: each of its children must be read separately
}

func (n *node) is(k kind) bool { return n != nil && n.kind == k }

func (n *node) isScalar() bool { return n.is(kindString) || n.is(kindNumber) || n.is(kindBool) }

// peek returns a field without marking anything. Null counts as missing, and of two equal keys the last one counts.
func (n *node) peek(key string) *node {
	if !n.is(kindObject) {
		return nil
	}
	const large = 16
	if len(n.children) >= large && n.byKey == nil {
		n.byKey = make(map[string]*node, len(n.children))
		for _, child := range n.children {
			n.byKey[child.key] = child
		}
	}
	found := n.byKey[key]
	if n.byKey == nil {
		for _, child := range n.children {
			if child.key == key {
				found = child
			}
		}
	}
	if found.is(kindNull) {
		return nil
	}
	return found
}

// peekText returns the text of a field without marking anything.
func (n *node) peekText(key string) string {
	if field := n.peek(key); field != nil {
		return field.scalar
	}
	return ""
}

// field opens an object and returns one of its fields, which is still unread.
func (n *node) field(key string) *node {
	n.open(kindObject)
	return n.peek(key)
}

// fields opens an object and returns its fields.
func (n *node) fields() []*node { return n.open(kindObject) }

// items opens a list and returns its items.
func (n *node) items() []*node { return n.open(kindList) }

func (n *node) open(k kind) []*node {
	if !n.is(k) {
		return nil
	}
	n.read, n.opened = true, true
	return n.children
}

// text reads a string, number or boolean.
func (n *node) text() string {
	if !n.isScalar() {
		return ""
	}
	n.read = true
	return n.scalar
}

// isTrue reads a boolean.
func (n *node) isTrue() bool { return n.is(kindBool) && n.text() == "true" }

// joined reads a text that may be written as a list of its parts.
func (n *node) joined(separator string) string {
	if !n.is(kindList) {
		return n.text()
	}
	var parts []string
	for _, item := range n.items() {
		parts = append(parts, item.text())
	}
	return strings.Join(parts, separator)
}

// markRead marks a node as read with all that it contains: the caller converts it as a whole, or names it in a comment.
func (n *node) markRead() *node {
	if n != nil {
		n.read, n.opened = true, false
	}
	return n
}

func (n *node) add(key string, child *node) {
	if n.kind == kindList {
		key = strconv.Itoa(len(n.children))
	}
	child.key, child.parent = key, n
	n.children = append(n.children, child)
}

func (n *node) root() *node {
	for n.parent != nil {
		n = n.parent
	}
	return n
}

// pathFrom returns the place of a node below an ancestor, such as request.header[Accept].value.
func (n *node) pathFrom(ancestor *node) string {
	var parts []string
	for ; n != ancestor && n.parent != nil; n = n.parent {
		if n.parent.kind == kindList {
			parts = append(parts, "["+cmp.Or(n.peekText("key"), n.peekText("name"), n.key)+"]")
		} else {
			parts = append(parts, "."+n.key)
		}
	}
	slices.Reverse(parts)
	return strings.TrimPrefix(strings.Join(parts, ""), ".")
}

// path returns the place of a node in the input. In any file but the main one, it starts with the file's name.
func (n *node) path() string {
	if file := n.root().key; file != "" {
		return file + "#" + n.pathFrom(nil)
	}
	return n.pathFrom(nil)
}

// unread returns the outermost nodes below n that the conversion has not used.
func (n *node) unread() (found []*node) {
	for _, child := range n.children {
		if n.opened && !child.read && child.kind != kindNull {
			found = append(found, child)
		} else {
			found = append(found, child.unread()...)
		}
	}
	return found
}
