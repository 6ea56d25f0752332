package convert

import (
	"bytes"
	"encoding/json"
	"math/big"
	"slices"
	"strings"
)

// value is a JSON value for a request: an example from an OpenAPI description, or a value that was generated for a
// schema.
type value struct {
	kind     kind
	key      string // the name of the property, if the value is in an object
	text     string // a scalar's text; with a placeholder, the smallest or shortest text that it generates
	children []*value

	placeholder string // an expression such as ${uuid()}; if set, the job generates the value for each request
	largest     string // the placeholder's largest or longest result
	isFile      bool   // stands for the content of a file

	omitted  []string // optional properties that an object lacks
	rejected []*node  // examples that were not used because they do not match the schema
}

func (v *value) isScalar() bool { return v.kind != kindList && v.kind != kindObject }

func (v *value) property(name string) *value {
	if at := slices.IndexFunc(v.children, func(c *value) bool { return c.key == name }); at >= 0 {
		return v.children[at]
	}
	return nil
}

// walk calls visit for v and all values in it.
func (v *value) walk(visit func(*value)) {
	visit(v)
	for _, child := range v.children {
		child.walk(visit)
	}
}

// equal reports whether two values are the same in JSON. A fit is a three-valued answer: fitNever, fitUnknown or
// fitAlways, in ascending order. The result may be fitUnknown if either value has a placeholder.
func equal(a, b *value) fit {
	switch {
	case a.kind != b.kind || len(a.children) != len(b.children):
		return fitNever
	case a.placeholder != "" || b.placeholder != "":
		return fitUnknown
	case a.kind == kindNumber && a.text != b.text:
		x, y := parseExact(a.text), parseExact(b.text)
		return fitIf(x != nil && y != nil && x.Cmp(y) == 0)
	}
	result := fitIf(a.text == b.text)
	for i, child := range a.children {
		other := b.children[i]
		if a.kind == kindObject {
			other = b.property(child.key)
			if other == nil {
				return fitNever
			}
		}
		result = min(result, equal(child, other))
	}
	return result
}

// parseExact parses a number without rounding. It returns nil for any other text.
func parseExact(text string) *big.Rat {
	if !jsonNumber.MatchString(text) {
		return nil
	}
	number, _ := new(big.Rat).SetString(text)
	return number
}

// template returns the value as text for a job file: a scalar as it is, and a list or object in JSON. escape encodes
// constant text for the part of the request that it goes into. The job encodes the results of placeholders itself.
func (v *value) template(escape func(string) string) string {
	switch {
	case v.placeholder != "":
		return v.placeholder
	case v.isScalar():
		return escape(v.text)
	}
	return v.json(escape, false)
}

// json returns the value in JSON. With quoteNumbers, the placeholder of a number is written as a string, as the key
// json of a job file needs it.
func (v *value) json(escape func(string) string, quoteNumbers bool) string {
	switch {
	case v.placeholder != "" && (v.kind == kindString || quoteNumbers):
		return escape(`"`) + v.placeholder + escape(`"`)
	case v.kind == kindString:
		return escape(jsonString(v.text))
	case v.kind == kindNull:
		return "null"
	case v.isScalar():
		return v.template(escape)
	}
	parts := make([]string, len(v.children))
	for i, child := range v.children {
		parts[i] = child.json(escape, quoteNumbers)
		if v.kind == kindObject {
			parts[i] = escape(jsonString(child.key)+":") + parts[i]
		}
	}
	if v.kind == kindObject {
		return escape("{") + strings.Join(parts, escape(",")) + escape("}")
	}
	return escape("[") + strings.Join(parts, escape(",")) + escape("]")
}

// jsonString returns a JSON string literal that is also valid in YAML.
func jsonString(text string) string {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(text) // encoding a string cannot fail
	return notInYAML.ReplaceAllStringFunc(strings.TrimSpace(out.String()), unicodeEscape)
}

// valueOf converts a node of the parsed input file to a value.
func valueOf(n *node) *value {
	v := &value{kind: n.kind, text: n.scalar}
	for _, child := range n.children {
		if n.kind == kindObject && child.kind != kindNull && n.peek(child.key) != child {
			continue // a later field has the same key
		}
		copied := valueOf(child)
		if n.kind == kindObject {
			copied.key = child.key
		}
		v.children = append(v.children, copied)
	}
	return v
}

// size returns about how many bytes the node takes in JSON.
func (n *node) size() int {
	size := len(n.scalar) + len(`"",`)
	for _, child := range n.children {
		size += len(child.key) + child.size()
	}
	return size
}
