package convert

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"

	"go.yaml.in/yaml/v4"
)

// Limits of one input to convert, such as an OpenAPI description or a Postman collection, with all files that it refers
// to.
const (
	maxInputBytes  = 64 << 20
	maxInputValues = 2_000_000 // with the aliases of YAML expanded
	maxInputDepth  = 200
)

// errTooLarge is the cause of the errors for input that exceeds a limit.
var errTooLarge = errors.New("the input is too large")

// parser reads the files of one input, and counts them against the limits.
type parser struct{ bytes, values int }

// parse reads a file in JSON or, if that is allowed, in YAML.
func (p *parser) parse(data []byte, allowYAML bool) (*node, error) {
	p.bytes += len(data)
	if p.bytes > maxInputBytes {
		return nil, fmt.Errorf("%w: more than %d MiB", errTooLarge, maxInputBytes>>20)
	}
	text, err := decode(data)
	if err != nil {
		return nil, err
	}
	if json.Valid(text) {
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.UseNumber()
		return p.fromJSON(decoder, 0)
	}
	if !allowYAML {
		return nil, syntaxError(text)
	}
	var document yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
		return nil, errors.New("the file is empty")
	} else if err != nil {
		return nil, err
	}
	var next yaml.Node
	if err := decoder.Decode(&next); !errors.Is(err, io.EOF) && (err != nil || next.Content[0].ShortTag() != "!!null") {
		return nil, errors.New("the file has more than one YAML document: save each in a file of its own")
	}
	return p.fromYAML(document.Content[0], 0)
}

// syntaxError describes why a text is not JSON.
func syntaxError(text []byte) error {
	err := json.Unmarshal(text, new(json.RawMessage))
	if syntax, is := errors.AsType[*json.SyntaxError](err); is {
		return fmt.Errorf("line %d: %w", 1+bytes.Count(text[:syntax.Offset], []byte("\n")), err)
	}
	return err
}

func (p *parser) count(depth int) error {
	p.values++
	if p.values > maxInputValues {
		return fmt.Errorf("%w: more than %d values", errTooLarge, maxInputValues)
	}
	if depth > maxInputDepth {
		return fmt.Errorf("%w: nested more than %d levels deep", errTooLarge, maxInputDepth)
	}
	return nil
}

func (p *parser) fromJSON(decoder *json.Decoder, depth int) (*node, error) {
	token, err := decoder.Token()
	if err = errors.Join(err, p.count(depth)); err != nil {
		return nil, err
	}
	switch token := token.(type) {
	case nil:
		return &node{kind: kindNull}, nil
	case string:
		return &node{kind: kindString, scalar: token}, nil
	case json.Number:
		return &node{kind: kindNumber, scalar: token.String()}, nil
	case bool:
		return &node{kind: kindBool, scalar: strconv.FormatBool(token)}, nil
	}
	n := &node{kind: kindList}
	if token == json.Delim('{') {
		n.kind = kindObject
	}
	for decoder.More() {
		key := ""
		if n.kind == kindObject {
			token, err := decoder.Token()
			if err != nil {
				return nil, err
			}
			key, _ = token.(string)
		}
		child, err := p.fromJSON(decoder, depth+1)
		if err != nil {
			return nil, err
		}
		n.add(key, child)
	}
	_, err = decoder.Token() // the closing bracket
	return n, err
}

func (p *parser) fromYAML(from *yaml.Node, depth int) (*node, error) {
	if err := p.count(depth); err != nil {
		return nil, err
	}
	switch from.Kind {
	case yaml.AliasNode:
		return p.fromYAML(from.Alias, depth+1)
	case yaml.ScalarNode:
		return scalarOf(from), nil
	case yaml.MappingNode:
		return p.fromMapping(from, depth)
	}
	n := &node{kind: kindList}
	for _, item := range from.Content {
		child, err := p.fromYAML(item, depth+1)
		if err != nil {
			return nil, err
		}
		n.add("", child)
	}
	return n, nil
}

// fromMapping reads a mapping, and the mappings that it merges by "<<". Its own keys take precedence.
func (p *parser) fromMapping(from *yaml.Node, depth int) (*node, error) {
	n := &node{kind: kindObject}
	var merged []*node
	has := map[string]bool{}
	for i := 0; i+1 < len(from.Content); i += 2 {
		key := from.Content[i]
		child, err := p.fromYAML(from.Content[i+1], depth+1)
		switch {
		case err != nil:
			return nil, err
		case key.ShortTag() != "!!merge":
			n.add(key.Value, child)
			has[key.Value] = true
		case child.kind == kindList:
			merged = append(merged, child.children...)
		default:
			merged = append(merged, child)
		}
	}
	for _, other := range merged {
		for _, child := range other.children {
			if !has[child.key] {
				n.add(child.key, child)
				has[child.key] = true
			}
		}
	}
	return n, nil
}

// jsonNumber matches the numbers of JSON that are short enough for exact arithmetic.
var jsonNumber = regexp.MustCompile(`^-?(0|[1-9][0-9]{0,399})(\.[0-9]{1,400})?([eE][+-]?[0-9]{1,3})?$`)

// scalarOf converts a YAML scalar to a JSON scalar. What JSON has no type for, such as a date, is a string as written.
func scalarOf(from *yaml.Node) *node {
	switch from.ShortTag() {
	case "!!null":
		return &node{kind: kindNull}
	case "!!bool":
		var b bool
		if from.Decode(&b) == nil {
			return &node{kind: kindBool, scalar: strconv.FormatBool(b)}
		}
	case "!!int", "!!float":
		text := from.Value
		var f float64
		if !jsonNumber.MatchString(text) && from.Decode(&f) == nil { // such as .5 or 0x10
			text = strconv.FormatFloat(f, 'f', -1, 64)
		}
		if jsonNumber.MatchString(text) {
			return &node{kind: kindNumber, scalar: text}
		}
	}
	return &node{kind: kindString, scalar: from.Value}
}
