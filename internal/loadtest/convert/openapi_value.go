package convert

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
)

// expression is a text with placeholders for generated values. All other texts are sent as they are.
type expression string

// parameterValue returns a value for a parameter: the example of the description, or one that fits.
func parameterValue(p *openapi3.Parameter) any {
	if p.Example != nil {
		return p.Example
	}
	if value := firstExample(p.Examples); value != nil {
		return value
	}
	for _, media := range p.Content {
		return expression(asText(mediaValue(media)))
	}
	return valueOf(p.Schema, 0)
}

func mediaValue(media *openapi3.MediaType) any {
	if media.Example != nil {
		return media.Example
	}
	if value := firstExample(media.Examples); value != nil {
		return value
	}
	return valueOf(media.Schema, 0)
}

func firstExample(all openapi3.Examples) any {
	name := ""
	for candidate := range all {
		if name == "" || candidate < name {
			name = candidate
		}
	}
	if ref := all[name]; ref != nil && ref.Value != nil {
		return ref.Value.Value
	}
	return nil
}

// maxDepth bounds values of schemas that contain themselves.
const maxDepth = 6

// valueOf returns a value for a schema: its example, or one that fits its type. Random ones differ in each request.
func valueOf(ref *openapi3.SchemaRef, depth int) any {
	if ref == nil || ref.Value == nil || depth > maxDepth {
		return nil
	}
	s := ref.Value
	given := []any{s.Const, s.Example, nil, s.Default}
	if len(s.Examples) > 0 {
		given[2] = s.Examples[0]
	}
	if len(s.Enum) > 0 {
		given = append(given, s.Enum[0])
	}
	for _, value := range given {
		if value != nil {
			return value
		}
	}
	switch {
	case s.Type.Includes("object"), len(s.Properties) > 0, len(s.AllOf) > 0:
		return objectOf(s, depth)
	case len(s.OneOf) > 0:
		return valueOf(s.OneOf[0], depth+1)
	case len(s.AnyOf) > 0:
		return valueOf(s.AnyOf[0], depth+1)
	case s.Type.Includes("array"):
		if item := valueOf(s.Items, depth+1); item != nil {
			return []any{item}
		}
		return []any{}
	case s.Type.Includes("integer"), s.Type.Includes("number"):
		low, high := 1.0, 100.0
		if s.Min != nil {
			low, high = *s.Min, *s.Min+99
		}
		if s.Max != nil {
			high, low = *s.Max, min(low, *s.Max)
		}
		return expression(fmt.Sprintf("${random.int(%d,%d)}", int64(low), int64(high)))
	case s.Type.Includes("boolean"):
		return true
	case s.Type.Includes("string"):
		return textOf(s)
	}
	return nil
}

func objectOf(s *openapi3.Schema, depth int) any {
	all := map[string]any{}
	for _, part := range s.AllOf {
		value := valueOf(part, depth+1)
		fields, isObject := value.(map[string]any)
		if !isObject && value != nil {
			return value // a type with restrictions
		}
		maps.Copy(all, fields)
	}
	for name, property := range s.Properties {
		if property.Value != nil && property.Value.ReadOnly {
			continue
		}
		if value := valueOf(property, depth+1); value != nil {
			all[name] = value
		}
	}
	return all
}

func textOf(s *openapi3.Schema) any {
	switch s.Format {
	case "uuid":
		return expression("${uuid()}")
	case "date":
		return expression("${now.date}")
	case "date-time":
		return expression("${now.iso}")
	case "email":
		return expression("user-${counter}@example.com")
	case "uri", "url":
		return "https://example.com/"
	case "binary":
		return nil
	}
	length := max(8, s.MinLength)
	if s.MaxLength != nil {
		length = min(length, max(*s.MaxLength, 1))
	}
	return expression(fmt.Sprintf("${random.string(%d)}", min(length, 1024)))
}

// asText returns a value as a parameter has it: lists with commas, objects in JSON.
func asText(value any) string {
	switch value := value.(type) {
	case nil:
		return ""
	case string:
		return value
	case expression:
		return string(value)
	case []any:
		parts := make([]string, len(value))
		for i, item := range value {
			parts[i] = asText(item)
		}
		return strings.Join(parts, ",")
	}
	text, _ := json.Marshal(value)         // it was read from JSON or YAML
	return strings.Trim(string(text), `"`) // a date is a text
}

// inText returns a value for a text in which the job replaces placeholders.
func inText(value any) string {
	if made, is := value.(expression); is {
		return string(made)
	}
	if list, is := value.([]any); is && len(list) == 1 {
		return inText(list[0])
	}
	if _, is := value.(map[string]any); is {
		return jsonOf(value)
	}
	return literal(asText(value))
}

// inPath returns a value for a path or query.
func inPath(value any) string {
	if text := inText(value); strings.Contains(text, "${") && !strings.Contains(text, "${!") {
		return text
	}
	return strings.ReplaceAll(url.QueryEscape(asText(value)), "+", "%20")
}

// jsonOf returns a value in JSON, which is YAML, too.
func jsonOf(value any) string {
	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(withLiterals(value)) // it was read from JSON or YAML
	return strings.TrimSpace(out.String())
}

// withLiterals returns a value in which nothing but expressions has placeholders.
func withLiterals(value any) any {
	switch value := value.(type) {
	case string:
		return literal(value)
	case []any:
		out := make([]any, len(value))
		for i, item := range value {
			out[i] = withLiterals(item)
		}
		return out
	case map[string]any:
		out := map[string]any{}
		for name, field := range value {
			out[name] = withLiterals(field)
		}
		return out
	}
	return value
}
