package engine

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

// description is what these tests use of the Swagger file that Docker publishes.
type description struct {
	Definitions map[string]*schema
	Paths       map[string]map[string]struct {
		Responses map[string]struct{ Schema *schema }
	}
}

type schema struct {
	Ref                  string `yaml:"$ref"`
	Type                 string
	Enum                 []any
	Required             []string
	Properties           map[string]*schema
	AdditionalProperties *schema `yaml:"additionalProperties"`
	Items                *schema
	AllOf                []*schema `yaml:"allOf"`
	Nullable             *bool     `yaml:"x-nullable"`
}

// readDescription reads the description of an API version from Docker's own module, in the module cache.
func readDescription(t *testing.T, version string) (d description) {
	function := runtime.FuncForPC(reflect.ValueOf(stdcopy.StdCopy).Pointer())
	source, _ := function.FileLine(function.Entry())
	text, err := os.ReadFile(filepath.Join(filepath.Dir(source), "..", "..", "docs", "v"+version+".yaml"))
	require.NoError(t, err)
	require.NoError(t, yaml.Unmarshal(text, &d))
	return d
}

// violations lists how a value differs from a schema. Unlike in JSON Schema, an undeclared property is a violation.
func (d description) violations(at string, s *schema, value any) (all []string) {
	if s.Ref != "" {
		return d.violations(at, d.Definitions[strings.TrimPrefix(s.Ref, "#/definitions/")], value)
	}
	if len(s.AllOf) > 0 {
		merged := &schema{Type: "object", Properties: map[string]*schema{}}
		for _, part := range s.AllOf {
			if part.Ref != "" {
				part = d.Definitions[strings.TrimPrefix(part.Ref, "#/definitions/")]
			}
			for name, property := range part.Properties {
				merged.Properties[name] = property
			}
		}
		return d.violations(at, merged, value)
	}
	kind := fmt.Sprintf("%T", value)
	switch v := value.(type) {
	case nil: // Docker itself sends null for an empty list or map, unless the description forbids that.
		if (s.Type == "array" || s.Type == "object") && (s.Nullable == nil || *s.Nullable) {
			return nil
		}
	case bool:
		kind = "boolean"
	case float64:
		if v == math.Trunc(v) {
			kind = "integer"
		}
	case string:
		if len(s.Enum) > 0 && !slices.Contains(s.Enum, value) {
			all = append(all, fmt.Sprintf("%s is %q, must be one of %v", at, v, s.Enum))
		}
	case []any:
		kind = "array"
		for _, item := range v {
			all = append(all, d.violations(at+"[]", s.Items, item)...)
		}
	case object:
		kind, all = "object", d.objectViolations(at, s, v)
	}
	if kind != s.Type {
		all = append(all, fmt.Sprintf("%s is %s, must be %s", at, kind, s.Type))
	}
	return all
}

func (d description) objectViolations(at string, s *schema, value object) (all []string) {
	for _, name := range s.Required {
		if _, has := value[name]; !has {
			all = append(all, at+"."+name+" is missing")
		}
	}
	for name, v := range value {
		switch {
		case s.Properties[name] != nil:
			all = append(all, d.violations(at+"."+name, s.Properties[name], v)...)
		case s.AdditionalProperties != nil:
			all = append(all, d.violations(at+"."+name, s.AdditionalProperties, v)...)
		default:
			all = append(all, at+"."+name+" is not described")
		}
	}
	return all
}

// operation returns the path in the description that matches a request, or "".
func (d description) operation(method, path string) (found string) {
	for pattern, methods := range d.Paths {
		_, has := methods[strings.ToLower(method)]
		if has && pattern == path {
			return pattern
		}
		if has && regexp.MustCompile("^"+regexp.MustCompile(`\{\w+\}`).ReplaceAllString(pattern, "[^/]+")+"$").MatchString(path) {
			found = pattern
		}
	}
	return found
}

func TestResponsesAgreeWithTheDescription(t *testing.T) {
	d := connect(t)
	described := readDescription(t, decode[struct{ APIVersion string }](t, d.call(200, "GET", "/version", nil)).APIVersion)
	wrong := described.violations("", described.Definitions["Port"], object{"Type": "ip", "PublicPort": "1", "Size": 1.0})
	require.Len(t, wrong, 4, "the check itself must find each kind of violation")

	checked := map[string]bool{}
	d.saw = func(method, path string, response *http.Response, body []byte) { // called with each response
		operation := described.operation(method, path)
		want, known := described.Paths[operation][strings.ToLower(method)].Responses[strconv.Itoa(response.StatusCode)]
		require.True(t, known, "%s %s has no status %d", method, path, response.StatusCode)
		checked[method+" "+operation] = true
		if want.Schema != nil && want.Schema.Type != "string" {
			require.Equal(t, "application/json", response.Header.Get("Content-Type"))
			var value any
			require.NoError(t, json.Unmarshal(body, &value))
			assert.Empty(t, described.violations(method+" "+operation+" ", want.Schema, value))
		}
	}
	useSystem(d)
	useContainer(d)
	require.Len(t, checked, 30)
}

func useSystem(d docker) { // calls the endpoints for the system and images, and provokes errors
	d.call(200, "HEAD", "/_ping", nil)
	for _, path := range []string{"/_ping", "/version", "/info", "/images/json", "/images/redis:7/json"} {
		d.call(200, "GET", path, nil)
	}
	d.call(200, "POST", "/images/create?fromImage=redis&tag=7", nil)
	d.call(200, "DELETE", "/images/redis:7", nil)
	d.call(404, "GET", "/containers/missing/json", nil)
	d.call(404, "GET", "/exec/missing/json", nil)
	d.call(404, "GET", "/networks/missing", nil)
	d.call(400, "POST", "/containers/create", []byte("{"))
	d.call(400, "GET", "/containers/json?filters=x", nil)
}

func useContainer(d docker) { // takes a container and a network through their life cycles
	d.call(201, "POST", "/networks/create", object{"Name": "back", "Labels": object{"a": "b"}})
	d.call(403, "POST", "/networks/create", object{"Name": "back"})
	c := d.start(object{
		"Image": "redis", "Labels": object{"a": "b"}, "ExposedPorts": object{"80/udp": object{}},
		"Healthcheck": object{"Test": []string{"CMD", "redis-cli", "ping"}, "Interval": time.Second},
		"HostConfig":  object{"PortBindings": object{"6379/tcp": []object{{"HostPort": ""}}}},
	}, nil)
	id := object{"Container": filepath.Base(c.path)}
	d.call(200, "POST", "/networks/back/connect", id)
	time.Sleep(2 * time.Second)
	for _, path := range []string{c.path + "/json", "/containers/json", "/networks", "/networks/back"} {
		d.call(200, "GET", path, nil)
	}
	d.call(200, "POST", "/networks/back/disconnect", id)
	d.call(204, "DELETE", "/networks/back", nil)
	c.exec("true")
	c.log()
	d.call(304, "POST", c.path+"/start", nil)
	d.call(409, "DELETE", c.path, nil)
	d.call(500, "POST", c.path+"/unpause", nil)
	for _, action := range []string{"/pause", "/unpause", "/restart", "/stop", "/start", "/kill"} {
		d.call(204, "POST", c.path+action, nil)
	}
	d.call(304, "POST", c.path+"/stop", nil)
	d.call(409, "POST", c.path+"/kill", nil)
	d.call(409, "POST", c.path+"/exec", object{"Cmd": []string{"true"}})
	d.call(200, "POST", c.path+"/wait", nil)
	d.call(200, "GET", c.path+"/json", nil)
	d.call(200, "GET", "/containers/json?all=1", nil)
	d.call(204, "DELETE", c.path, nil)
}
