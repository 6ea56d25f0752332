package engine

import (
	"archive/tar"
	"bytes"
	"database/sql"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	_ "github.com/lib/pq"
	"github.com/stretchr/testify/require"
)

// object is a JSON object.
type object = map[string]any

// docker is a client of the simulated Docker Engine.
type docker struct {
	*testing.T
	// saw is called with each response. It may be nil.
	saw func(method, path string, response *http.Response, body []byte)
}

func connect(t *testing.T) docker {
	if os.Getenv("DOCKER_HOST") != "tcp://127.0.0.1:12375" {
		t.Skip("it needs windtunnel test --with docker")
	}
	return docker{T: t}
}

// call sends a request whose body is bytes, or else JSON, and requires a status.
func (d docker) call(status int, method, path string, body any) []byte {
	d.Helper()
	data, isBytes := body.([]byte)
	if !isBytes && body != nil {
		data, _ = json.Marshal(body)
	}
	request, err := http.NewRequest(method, "http://127.0.0.1:12375/v1.47"+path, bytes.NewReader(data))
	require.NoError(d, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(d, err)
	defer response.Body.Close()
	data, err = io.ReadAll(response.Body)
	require.NoError(d, err)
	require.Equal(d, status, response.StatusCode, "%s %s: %s", method, path, data)
	if d.saw != nil {
		d.saw(method, request.URL.Path[len("/v1.47"):], response, data)
	}
	return data
}

func decode[T any](t *testing.T, data []byte) (value T) {
	t.Helper()
	require.NoError(t, json.Unmarshal(data, &value))
	return value
}

// container is a container of the simulated engine, with its path in the API.
type container struct {
	docker
	path string
}

// start starts a container with some files, and publishes its ports.
func (d docker) start(config object, files map[string]string) container {
	d.Helper()
	if config["HostConfig"] == nil {
		config["HostConfig"] = object{"PublishAllPorts": true}
	}
	c := container{d, "/containers/" + decode[struct{ ID string }](d.T, d.call(201, "POST", "/containers/create", config)).ID}
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for name, content := range files {
		require.NoError(d, w.WriteHeader(&tar.Header{Name: name, Size: int64(len(content)), Mode: 0o644}))
		io.WriteString(w, content)
	}
	require.NoError(d, w.Close())
	d.call(200, "PUT", c.path+"/archive?path=/", archive.Bytes())
	d.call(204, "POST", c.path+"/start", nil)
	return c
}

func (d docker) postgres(env ...string) container {
	return d.start(object{"Image": "postgres:alpine", "Env": append(env, "POSTGRES_PASSWORD=secret")}, nil)
}

type state struct {
	Status   string
	ExitCode int
	Health   struct{ Status string }
}

func (c container) state() state {
	return decode[struct{ State state }](c.T, c.call(200, "GET", c.path+"/json", nil)).State
}

func (c container) address(port string) string {
	type settings struct {
		Ports map[string][]struct{ HostPort string }
	}
	ports := decode[struct{ NetworkSettings settings }](c.T, c.call(200, "GET", c.path+"/json", nil)).NetworkSettings.Ports
	require.NotEmpty(c, ports[port+"/tcp"], c.log())
	return "localhost:" + ports[port+"/tcp"][0].HostPort
}

// open returns a pool for "USER:PASSWORD" and a database.
func (c container) open(login, database string) *sql.DB {
	db, err := sql.Open("postgres", fmt.Sprintf("postgres://%s@%s/%s?sslmode=disable", login, c.address("5432"), database))
	require.NoError(c, err)
	c.Cleanup(func() { db.Close() })
	return db
}

func value(t *testing.T, db *sql.DB, query string) (text string) {
	t.Helper()
	require.NoError(t, db.QueryRow(query).Scan(&text))
	return text
}

func (c container) log() string {
	return demultiplex(c.call(200, "GET", c.path+"/logs?stdout=1&stderr=1", nil))
}

// exec runs a command of the shell, and returns its exit code and its output.
func (c container) exec(command string) string {
	config := object{"Cmd": []string{"sh", "-c", command}, "AttachStdout": true, "AttachStderr": true}
	path := "/exec/" + decode[struct{ ID string }](c.T, c.call(201, "POST", c.path+"/exec", config)).ID
	output := demultiplex(c.call(200, "POST", path+"/start", object{}))
	return fmt.Sprint(decode[struct{ ExitCode int }](c.T, c.call(200, "GET", path+"/json", nil)).ExitCode, " ", output)
}

func demultiplex(frames []byte) string { // joins the frames in which Docker sends stdout and stderr
	var text strings.Builder
	for len(frames) > 0 {
		end := 8 + binary.BigEndian.Uint32(frames[4:])
		text.Write(frames[8:end])
		frames = frames[end:]
	}
	return text.String()
}
