package convert

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/windtunnel/windtunnel/core/load"
)

// The same API in each version, as people write and export them.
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

func TestOperationsOfAnAPITakeTurns(t *testing.T) {
	t.Setenv("API_KEY", "k")
	versions := maps.Clone(descriptions)
	versions["3.1"] = strings.NewReplacer("3.0.3", "3.1.0", "example: 7", "examples: [7]",
		"type: string, example:", "type: [string, 'null'], example:").Replace(descriptions["3.0"])
	for version, text := range versions {
		var content any
		require.NoError(t, yaml.Unmarshal([]byte(text), &content))
		inJSON, err := json.Marshal(withTextKeys(content))
		require.NoError(t, err)
		for _, data := range []string{text, "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), string(inJSON)} {
			file, err := OpenAPI([]byte(data), "shop.yaml", "")
			require.NoError(t, err, version)
			job := parse(t, file)
			require.Equal(t, "Shop", job.Spec.Name)
			require.Len(t, job.Spec.Workflows, 2)
			order, get := job.Spec.Workflows[0], job.Spec.Workflows[1]
			require.Equal(t, "getOrder", get.Name)
			require.Equal(t, "http://127.0.0.1:8080/v1/orders/${random.int(5,9)}?fields=a%26b", get.Target.URL,
				"%s: not at the server that real users have", version)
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
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("it was read") }))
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
