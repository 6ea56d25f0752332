//go:build long

package convert

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
)

// object is a JSON object in a generated OpenAPI description.
type object = map[string]any

// describer generates OpenAPI descriptions. Some of their schemas contradict themselves or their examples.
type describer struct {
	*rapid.T
	modern bool // OpenAPI 3.1 instead of 3.0
}

func pick[T any](d describer, from ...T) T { return rapid.SampledFrom(from).Draw(d.T, "choice") }

// maybe sets a keyword with a probability of one in four.
func (d describer) maybe(schema object, keyword string, from ...any) {
	if pick(d, false, false, false, true) {
		schema[keyword] = pick(d, from...)
	}
}

func (d describer) scalar() object {
	s := object{"type": pick(d, "string", "integer", "number", "boolean")}
	switch s["type"] {
	case "string":
		d.maybe(s, "format", "date", "date-time", "byte", "uuid", "email", "ipv4")
		d.maybe(s, "minLength", 1, 3, 12)
		d.maybe(s, "maxLength", 2, 12, 40)
		d.maybe(s, "pattern", "^[a-z]+$", "^[0-9]+$", "^x-")
		d.maybe(s, pick(d, "example", "default"), "a b&c", "x-1", "é/${x}", "2024-01-31")
		d.maybe(s, "enum", []any{"x-1", "abc"}, []any{"7"})
	case "integer", "number":
		d.maybe(s, "minimum", -500, 0, 0.25, 7, 1000)
		d.maybe(s, "maximum", -3, 0.75, 8, 2000, json.Number("9223372036854775807"))
		d.maybe(s, "multipleOf", 0.5, 3, 250)
		d.maybe(s, "example", 0, 7.5, 9)
		for _, bound := range []pair{{"minimum", "exclusiveMinimum"}, {"maximum", "exclusiveMaximum"}} {
			if limit := s[bound.name]; limit != nil {
				d.maybe(s, bound.value, map[bool]any{true: limit, false: true}[d.modern])
			}
		}
	}
	return s
}

func (d describer) list(items object) object {
	s := object{"type": "array", "items": items}
	d.maybe(s, "minItems", 1, 3)
	d.maybe(s, "maxItems", 1, 4)
	d.maybe(s, "uniqueItems", true)
	return s
}

func (d describer) object(property func() object) object {
	properties, required := object{}, []string{}
	for _, name := range []string{"a", "b", "c"}[pick(d, 0, 1, 2):] {
		properties[name] = property()
		if pick(d, true, false) {
			required = append(required, name)
		}
	}
	s := object{"type": "object", "properties": properties, "required": required}
	d.maybe(s, "additionalProperties", false)
	d.maybe(s, pick(d, "minProperties", "maxProperties"), 1, 2)
	return s
}

func (d describer) schema(depth int) object {
	below := func() object { return d.schema(depth - 1) }
	if depth == 0 {
		return d.scalar()
	}
	switch shape := pick(d, "scalar", "list", "object", "object", "allOf", "oneOf", "anyOf", "not", "ref", "tuple"); {
	case shape == "list":
		return d.list(below())
	case shape == "object":
		return d.object(below)
	case shape == "allOf":
		return object{shape: []any{d.object(below), d.object(below)}}
	case shape == "oneOf", shape == "anyOf":
		return object{shape: []any{below(), below()}}
	case shape == "not":
		s := d.scalar()
		s["not"] = d.scalar()
		return s
	case shape == "ref":
		return object{"$ref": "#/components/schemas/Node"}
	case shape == "tuple" && d.modern:
		return object{"type": "array", "prefixItems": []any{below(), below()}}
	}
	return d.scalar()
}

func (d describer) parameter(name, in string) object {
	p := object{"name": name, "in": in, "required": true, "schema": d.scalar()}
	shape := pick(d, "scalar", "list", "object")
	if in == "cookie" {
		return p
	}
	switch shape {
	case "list":
		p["schema"] = d.list(object{"type": "integer"})
	case "object":
		p["schema"] = object{"type": "object", "required": []string{"x"}, "properties": object{
			"x": object{"type": "integer"}, "y": object{"type": "string"},
		}}
	}
	p["explode"] = pick(d, true, false)
	switch {
	case in == "path":
		p["style"] = pick(d, "simple", "label", "matrix")
	case in == "query" && shape == "list":
		p["style"] = pick(d, "form", "spaceDelimited", "pipeDelimited")
	case in == "query" && shape == "object" && p["explode"] == true:
		p["style"] = pick(d, "form", "deepObject")
	}
	return p
}

// description returns a description with a single operation, which has a parameter or a body.
func (d describer) description() (path string, text []byte) {
	path, operation := "/a", object{"responses": object{"200": object{"description": "OK"}}}
	switch in := pick(d, "path", "query", "header", "cookie", typeForm, typeJSON, typeJSON, typeJSON); in {
	case typeJSON:
		operation["requestBody"] = object{"required": true, "content": object{in: object{"schema": d.schema(3)}}}
	case typeForm:
		fields := d.object(d.scalar)
		delete(fields, "minProperties") // the validator does not count fields that the schema does not name
		operation["requestBody"] = object{"required": true, "content": object{in: object{"schema": fields}}}
	default:
		operation["parameters"] = []any{d.parameter("p", in)}
		if in == "path" {
			path = "/a/{p}"
		}
	}
	text, err := json.Marshal(object{
		"openapi":    map[bool]string{true: "3.1.0", false: "3.0.3"}[d.modern],
		"info":       object{"title": "a", "version": "1"},
		"paths":      object{path: object{"post": operation}},
		"components": object{"schemas": object{"Node": d.object(func() object { return d.schema(1) })}},
	})
	require.NoError(d, err)
	return path, text
}

func TestRequestsValidateAgainstTheirDescription(t *testing.T) {
	seeds := need.AtFull(200, 2000)
	descriptions := rapid.Custom(func(t *rapid.T) [2]string {
		path, text := describer{t, rapid.Bool().Draw(t, "modern")}.description()
		return [2]string{path, string(text)}
	})
	validated := 0
	for seed := range seeds {
		drawn := descriptions.Example(seed)
		path, text := drawn[0], []byte(drawn[1])
		file, err := OpenAPI(text, "api.json", "")
		require.NoError(t, err, "%s", text)
		if strings.Contains(strings.ReplaceAll(comments(file), "not taken over (invalid", ""), "not taken over") {
			continue // the job file says that the request may not be valid
		}
		validated++
		doc, err := openapi3.NewLoader().LoadFromData(text)
		require.NoError(t, err)
		item := doc.Paths.Value(path)
		for iteration := range uint64(3) {
			r := requestsOf(t, file, iteration)[0]
			err := openapi3filter.ValidateRequest(t.Context(), &openapi3filter.RequestValidationInput{
				Request: r, PathParams: map[string]string{"p": strings.TrimPrefix(r.URL.Path, "/a/")},
				Route:   &routers.Route{Spec: doc, Path: path, PathItem: item, Method: r.Method, Operation: item.Post},
				Options: &openapi3filter.Options{SkipSettingDefaults: true},
			})
			assert.NoError(t, err, "seed %d\n%s\n%s", seed, text, file.Text)
		}
	}
	t.Logf("%d of %d requests have no comment, and are valid", validated, seeds)
	require.Greater(t, validated, seeds*2/3, "a comment is no substitute for a value that can be found")
}
