package convert

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

// descriptions has the same API in each version of OpenAPI, as people write and export it.
var descriptions = map[string]string{
	"2.0": `swagger: "2.0"
info: {title: Shop, version: "1"}
host: shop.example
basePath: /v1
schemes: [https]
securityDefinitions: {token: {type: apiKey, in: header, name: X-Token}}
security: [token: []]
paths:
  /orders/{id}:
    get:
      operationId: getOrder
      parameters:
        - {name: id, in: path, required: true, type: integer, minimum: 5, maximum: 9}
        - {name: fields, in: query, required: true, type: string, default: 'a&b'}
        - {name: page, in: query, type: integer}
      responses: {200: {description: ok}}
  /orders:
    post:
      parameters: [{name: order, in: body, schema: {$ref: '#/definitions/Order'}}]
      responses: {201: {description: ok}}
definitions:
  Order:
    type: object
    properties:
      item: {type: integer, example: 7}
      note: {type: string, example: "5 ${x}"}
      id: {type: string, readOnly: true}
`,
	"3.0": `openapi: 3.0.3
info: {title: Shop, version: "1"}
servers: [{url: 'https://{region}.shop.example/v1', variables: {region: {default: eu}}}]
security: [token: []]
paths:
  /orders/{id}:
    parameters: [{name: id, in: path, required: true, schema: {type: integer, minimum: 5, maximum: 9}}]
    get:
      operationId: getOrder
      parameters:
        - {name: fields, in: query, required: true, schema: {type: string, default: 'a&b'}}
        - {name: page, in: query, schema: {type: integer}}
      responses: {200: {description: ok}}
  /orders:
    post:
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}}
      responses: {201: {description: ok}}
components:
  securitySchemes: {token: {type: apiKey, in: header, name: X-Token}}
  schemas:
    Order:
      allOf:
        - {type: object, properties: {item: {type: integer, example: 7}, id: {type: string, readOnly: true}}}
        - {type: object, properties: {note: {type: string, example: "5 ${x}"}}}
`,
}

func TestEachOperationOfAnAPIBecomesAWorkflow(t *testing.T) {
	t.Setenv("API_KEY", "k")
	versions := maps.Clone(descriptions)
	versions["3.1"] = strings.NewReplacer("3.0.3", "3.1.0", "example: 7", "examples: [7]",
		"type: string, example:", "type: [string, 'null'], example:").Replace(descriptions["3.0"])
	for version, text := range versions {
		content, err := new(parser).parse([]byte(text), true)
		require.NoError(t, err)
		inJSON := valueOf(content).json(func(text string) string { return text }, false)
		for _, data := range []string{text, "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), inJSON} {
			file, err := OpenAPI([]byte(data), "shop.yaml", "")
			require.NoError(t, err, version)
			job := parse(t, file)
			require.Equal(t, "Shop", job.Spec.Name)
			require.Len(t, job.Spec.Workflows, 2)
			order, get := job.Spec.Workflows[0], job.Spec.Workflows[1]
			require.Equal(t, "getOrder", get.Name)
			require.Equal(t, "http://127.0.0.1:8080/v1/orders/${random.int(5,9)}?fields=a%26b", get.Target.URL,
				"%s: the job must not target the API's real server", version)
			require.Equal(t, []load.Header{{Name: "X-Token", Value: "${secrets.API_KEY}"}}, get.Target.Headers)
			require.Equal(t, "POST", order.Target.Method)
			require.Equal(t, `{"item":7,"note":"5 ${!x}"}`, string(order.Target.Body))

			file, err = OpenAPI([]byte(data), "shop.yaml", "http://127.0.0.1:9000/test/")
			require.NoError(t, err)
			require.Equal(t, "http://127.0.0.1:9000/test/orders", parse(t, file).Spec.Workflows[0].Target.URL)
		}
	}
}

func TestValuesWithoutAnExampleFitTheirSchema(t *testing.T) {
	const description = `openapi: 3.0.0
info: {title: a}
paths:
  /u:
    put:
      security: [{basic: []}]
      requestBody: {content: {application/x-www-form-urlencoded: {schema: {type: object, properties: {
        mail: {type: string, format: email}, born: {type: string, format: date}}}}}}
    post:
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
components:
  securitySchemes: {basic: {type: http, scheme: basic}}
  schemas:
    Node: {type: object, properties: {
      id: {type: string, format: uuid}, code: {type: string, maxLength: 3}, kind: {enum: [a, b]}, ok: {type: boolean},
      next: {$ref: '#/components/schemas/Node'}, all: {type: array, items: {type: number}}}}
`
	t.Setenv("USERNAME", "ann")
	t.Setenv("PASSWORD", "s")
	file, err := OpenAPI([]byte(description), "a.yaml", "http://h")
	require.NoError(t, err)
	job := parse(t, file)
	require.True(t, strings.HasPrefix(string(job.Spec.Workflows[0].Target.Body),
		`{"all":["${random.int(1,100)}"],"code":"${random.string(3)}","id":"${uuid()}","kind":"a","next":{"all":`))
	require.Equal(t, "born=${now.date}&mail=user-${counter}%40example.com", string(job.Spec.Workflows[1].Target.Body))
}

func TestADescriptionMayHaveSeveralFiles(t *testing.T) {
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "order.yaml"), []byte("{type: string, example: x}"), 0o600))
	describe := func(ref string) []byte {
		return []byte("openapi: 3.0.0\ninfo: {title: a}\npaths: {/a: {post: {requestBody: {content: " +
			"{application/json: {schema: {$ref: '" + ref + "'}}}}}}}\n")
	}
	file, err := OpenAPI(describe("order.yaml"), filepath.Join(folder, "api.yaml"), "http://h")
	require.NoError(t, err)
	require.Equal(t, `"x"`, string(target(t, file).Body))
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("URL fetched") }))
	defer server.Close()
	_, err = OpenAPI(describe(server.URL+"/order.yaml"), filepath.Join(folder, "api.yaml"), "")
	require.ErrorContains(t, err, "which is not read: save that file beside it")
	for text, want := range map[string]string{
		"{a: 1}": "neither openapi nor swagger", "<html>": "not an OpenAPI",
		"openapi: 3.0.0\ninfo: {title: a}": "no operation",
	} {
		_, err = OpenAPI([]byte(text), "a.yaml", "")
		require.ErrorContains(t, err, want)
	}
}

// convertOperation converts a description whose only operation is POST /a, or POST /a/{p} if it has a parameter there.
// more is further YAML for the top level.
func convertOperation(version, operation, more string) (*File, error) {
	key, path := "openapi", "/a"
	if version == "2.0" {
		key = "swagger"
	}
	if strings.Contains(operation, "in: path") {
		path += "/{p}"
	}
	return OpenAPI(fmt.Appendf(nil, "%s: %s\n%s\npaths: {'%s': {post: {%s}}}", key, version, more, path, operation),
		"api.yaml", "")
}

func jsonBody(schema string) string { return bodyOf(typeJSON, schema) }

func bodyOf(mediaType, schema string) string {
	return "requestBody: {content: {" + mediaType + ": {schema: " + schema + "}}}"
}

func TestParametersFollowTheirStyle(t *testing.T) {
	const list, object = "example: [3, 4]", "example: {x: 1, y: 2}"
	for parameter, want := range map[string]string{
		"in: query, " + list:                               "/a?p=3&p=4",
		"in: query, explode: false, " + object:             "/a?p=x,1,y,2",
		"in: query, style: pipeDelimited, " + list:         "/a?p=3%7C4",
		"in: query, style: deepObject, " + object:          "/a?p%5Bx%5D=1&p%5By%5D=2",
		"in: path, style: matrix, explode: true, " + list:  "/a/;p=3;p=4",
		"in: path, style: label, explode: true, " + object: "/a/.x=1.y=2",
		"in: path, example: a/b":                           "/a/a%2Fb",
		"in: header, " + list:                              "/a P: 3,4",
		"in: cookie, example: 'a;b'":                       "/a Cookie: p=a%3Bb",
		"in: query, example: 9007199254740993":             "/a?p=9007199254740993",
	} {
		file, err := convertOperation("3.0.3", "parameters: [{name: p, required: true, "+parameter+"}]", "")
		require.NoError(t, err)
		require.Equal(t, "POST "+want, lastSent(t, file))
		requireNote(t, file, "")
	}
}

func TestOperationsAreConvertedOrNamedInAComment(t *testing.T) {
	const (
		asJSON  = "POST /a Content-Type: application/json "
		ids     = "parameters: [{name: p, in: query, required: true, type: array, default: [3, 4]"
		schemes = `components: {securitySchemes: {id: {type: apiKey, in: header, name: Id},
  t: {type: http, scheme: bearer}, key: {type: apiKey, in: header, name: Key}, d: {type: http, scheme: digest}}}`
		pets = `components: {schemas: {Cat: {allOf: [$ref: '#/components/schemas/Pet']},
  Pet: {oneOf: [$ref: '#/components/schemas/Cat'], discriminator: {propertyName: kind, mapping: {cat: Cat}}}}}`
		order = "{$ref: '#/components/schemas/Order'}"
	)
	// want is the request that the job sends, and note is a part of the expected comment in the job file.
	for _, c := range []struct{ version, operation, more, want, note string }{
		{"2.0", ids + "}]", "", "POST /a?p=3,4", ""},
		{"2.0", ids + ", collectionFormat: multi}]", "", "POST /a?p=3&p=4", ""},
		{"2.0", "parameters: [{name: b, in: body, schema: {example: [2024-01-31]}}]", "",
			asJSON + `["2024-01-31"]`, ""},
		{"3.0.3", "servers: [url: /v2]", "servers: [url: /v1]", "POST /v2/a", ""},
		{"3.0.3", "security: [{id: [], key: []}]", schemes, "POST /a Id: API_KEY Key: API_KEY_2", ""},
		{"3.0.3", "security: [d: []]", schemes, "POST /a", "the security scheme d, of the kind digest"},
		{
			"3.0.3", "security: [t: []], parameters: [{name: authorization, in: header, required: true}]", schemes,
			"POST /a Authorization: Bearer TOKEN", "the parameter authorization",
		},
		{"3.0.3", jsonBody("{type: number, minimum: 0.1, maximum: 0.9}"), "", asJSON + "0.5", ""},
		{"3.0.3", jsonBody("{type: integer, minimum: 20, multipleOf: 7}"), "", asJSON + "21", ""},
		{"3.0.3", jsonBody("{minItems: 2, uniqueItems: true, items: {type: integer}}"), "", asJSON + "[1,2]", ""},
		{"3.1.0", jsonBody("{prefixItems: [format: ipv4, format: byte]}"), "", asJSON + `["192.0.2.1","ZGF0YQ=="]`, ""},
		{"3.0.3", jsonBody("{type: boolean, example: 5}"), "", asJSON + "true", "(invalid for the schema)"},
		{"3.0.3", jsonBody("{type: string, format: int64}"), "", asJSON + `"1"`, ""},
		{"3.0.3", "$ref: '#/x-operation'", "x-operation: {servers: [url: /v2]}", "POST /v2/a", ""},
		{"3.0.3", jsonBody("{type: boolean, not: {}}"), "", asJSON + "true", "schema.not. Edit the body"},
		{"3.1.0", jsonBody("{type: boolean, if: {}}"), "", asJSON + "true", "schema.if. Edit the body"},
		{"3.0.3", jsonBody("{$ref: '#/components/schemas/Pet'}"), pets, asJSON + `{"kind":"cat"}`, ""},
		{
			"3.0.3", jsonBody(order),
			"components: {schemas: {Order: {required: [a], properties: {a: {enum: [1]}, parent: " + order + "}}}}",
			asJSON + `{"a":1,"parent":{"a":1}}`, "optional properties left out of the body: parent",
		},
		{"3.0.3", jsonBody("{<<: *merged}"), "x-a: &merged {enum: [1]}", asJSON + "1", "not taken over: x-a"},
		{"3.0.3", bodyOf("application/xml", "{type: object}"), "", "POST /a", "a body of the type application/xml"},
		{"3.0.3", bodyOf("text/xml", "{example: <a/>}"), "", "POST /a Content-Type: text/xml <a/>", ""},
		{"3.0.3", bodyOf(typeMultipart, "{properties: {photo: {format: binary}}}"), "", "POST /a", "the file photo"},
	} {
		file, err := convertOperation(c.version, c.operation, c.more)
		require.NoError(t, err, c.operation)
		require.Equal(t, c.want, lastSent(t, file), c.operation)
		requireNote(t, file, c.note)
	}
}

func TestADanglingReferenceIsLocated(t *testing.T) {
	_, err := convertOperation("3.0.3", jsonBody("{$ref: '#/components/schemas/Gone'}"), "components: {schemas: {}}")
	require.EqualError(t, err, `paths./a.post.requestBody.content.application/json.schema.$ref: `+
		`"#/components/schemas/Gone": there is no Gone`)
}
