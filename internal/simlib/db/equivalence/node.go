package equivalence

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// shape is the form of a node.
type shape int

const (
	leaf shape = iota
	null
	list // children compared in order
	bag  // children compared in any order
)

// A node is a row, a response, or a part of either. JSON is taken apart, so that a field with a fresh value (a
// generated ID, token or time) does not hide differences in other fields. The nodes of a run are compared with the
// nodes of a reference, which is a serial run.
type node struct {
	shape    shape
	name     string // name is the name of the column or field, or the index in an array.
	text     string
	children []*node
	pattern  *pattern // pattern describes the fresh parts of a reference's leaf. It is nil until it is needed.
	// unstable says that serial runs differ even in the shape of this node, so anything matches it.
	unstable bool
}

func (n *node) leafPattern() *pattern {
	if n.pattern == nil {
		n.pattern = &pattern{text: n.text}
	}
	return n.pattern
}

func rowNode(columns []Column, row Row) *node {
	n, texts := &node{shape: list}, make([]string, len(row.Values))
	for i, v := range row.Values {
		cell := &node{shape: null, text: "NULL"}
		if columns[i].IsResponse {
			cell = responseNode(Response{Text: v.Text}).children[0]
		} else if !v.Null {
			cell = textNode(v.Text, false)
		}
		cell.name, texts[i] = columns[i].Name, cell.text
		n.children = append(n.children, cell)
	}
	n.text = "(" + strings.Join(texts, ", ") + ")"
	return n
}

var statusAndJSON = regexp.MustCompile(`(?s)^(\d{3}) ([{[].*)$`)

// responseNode returns a response as a row with one cell. JSON arrays of objects in it are compared in any order: they
// are usually database rows, which the service has sorted by a fresh value or not at all.
func responseNode(r Response) *node {
	cell := textNode(r.Text, true)
	if parts := statusAndJSON.FindStringSubmatch(r.Text); parts != nil {
		status := &node{name: "status", text: parts[1]}
		cell = &node{shape: list, text: r.Text, children: []*node{status, textNode(parts[2], true)}}
	}
	return &node{shape: list, text: r.Text, children: []*node{cell}}
}

func textNode(text string, unorderedObjects bool) *node {
	if strings.IndexAny(text, "{[") != 0 || !json.Valid([]byte(text)) {
		return stringNode(text)
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	var document any
	if err := decoder.Decode(&document); err != nil {
		return &node{text: text}
	}
	n := jsonNode(document, unorderedObjects)
	n.text = text
	return n
}

// stringNode returns a leaf, unless the text has JSON objects in base64, as sessions and JSON Web Tokens do. Then it
// returns the list of these objects. The other parts of such a text are signatures and the times of signing, and are
// left out.
func stringNode(text string) *node {
	n := &node{text: text}
	if !strings.HasPrefix(text, "eyJ") { // base64 for {" followed by a letter
		return n
	}
	const maxParts = 3 // An encrypted token has more, and only its header can be read.
	parts := strings.FieldsFunc(text, func(r rune) bool { return r == '.' || r == ':' })
	if len(parts) > maxParts || strings.ContainsFunc(text, unicode.IsSpace) {
		return n
	}
	for _, part := range parts {
		decoded, err := base64.RawStdEncoding.DecodeString(toRawStdEncoding.Replace(part))
		if err == nil && bytes.HasPrefix(decoded, []byte("{")) && json.Valid(decoded) {
			n.shape, n.children = list, append(n.children, textNode(string(decoded), false))
		}
	}
	return n
}

var toRawStdEncoding = strings.NewReplacer("-", "+", "_", "/", "=", "")

func jsonNode(value any, unorderedObjects bool) *node {
	n, texts := &node{shape: list}, []string{}
	switch value := value.(type) {
	case nil:
		return &node{shape: null, text: "null"}
	case string:
		return stringNode(value)
	case json.Number:
		return &node{text: value.String()}
	case bool:
		return &node{text: strconv.FormatBool(value)}
	case []any:
		for i, element := range value {
			child := jsonNode(element, unorderedObjects)
			if _, isObject := element.(map[string]any); isObject && unorderedObjects {
				n.shape = bag
			}
			child.name = strconv.Itoa(i)
			n.children, texts = append(n.children, child), append(texts, child.text)
		}
		n.text = "[" + strings.Join(texts, ", ") + "]"
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			child := jsonNode(value[key], unorderedObjects)
			if digits.MatchString(key) { // The key may be fresh, and then sorts differently in each run.
				n.shape = bag
			}
			field := &node{shape: list, name: key, text: key + ": " + child.text, children: []*node{{text: key}, child}}
			n.children, texts = append(n.children, field), append(texts, field.text)
		}
		n.text = "{" + strings.Join(texts, ", ") + "}"
	}
	return n
}

func (n *node) sameShape(other *node) bool {
	return n.shape == other.shape && len(n.children) == len(other.children)
}

// sameFields reports whether two lists have the same keys, if they are JSON objects.
func (n *node) sameFields(other *node) bool {
	return slices.EqualFunc(n.children, other.children, func(a, b *node) bool { return a.name == b.name })
}

// walk calls visit for the node and all below it.
func (n *node) walk(visit func(*node)) {
	visit(n)
	for _, child := range n.children {
		child.walk(visit)
	}
}

// similarity scores how well other matches n, a node of a reference. It counts the words that both have, except for
// words that are known to be fresh.
func (n *node) similarity(other *node) (score int) {
	switch {
	case !n.sameShape(other):
		return 0
	case n.shape == null:
		return 1
	case n.shape == leaf:
		return n.leafPattern().similarity(other.text)
	}
	for i, child := range n.children {
		score += child.similarity(other.children[i])
	}
	return score
}

// maxCandidates bounds the partners that align tries for a node. Longer lists are nearly always in the same order.
const maxCandidates = 64

// closestFirst returns the indexes of a reference's nodes, beginning with the nodes that have the most similar partner.
// Otherwise a node could take the partner that fits a later node better.
func closestFirst(reference, others []*node) []int {
	indexes, scores := make([]int, len(reference)), make([]int, len(reference))
	for i, n := range reference {
		indexes[i] = i
		if len(reference) == 1 || len(others) > maxCandidates {
			continue
		}
		for _, other := range others {
			scores[i] = max(scores[i], n.similarity(other))
		}
	}
	slices.SortStableFunc(indexes, func(a, b int) int { return scores[b] - scores[a] })
	return indexes
}

// align pairs each node of a reference with the most similar node of another run. It returns the index in others of
// each partner, or -1 where no partner is left.
func align(reference, others []*node) (partners []int) {
	partners = slices.Repeat([]int{-1}, len(reference))
	unused := make([]int, len(others))
	for i := range unused {
		unused[i] = i
	}
	for _, index := range closestFirst(reference, others) {
		n, best, highest := reference[index], -1, -1
		for position, i := range unused[:min(len(unused), maxCandidates)] {
			if score := n.similarity(others[i]); score > highest {
				best, highest = position, score
			}
		}
		if best < 0 {
			continue
		}
		partners[index] = unused[best]
		copy(unused[1:], unused[:best])
		unused = unused[1:]
	}
	return partners
}
