package integration

import (
	"archive/tar"
	"bytes"
	"database/sql"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
)

// docker sends a request to the simulated engine, and decodes the response into a value unless that is nil.
func docker(t *testing.T, request, body string, value any) string {
	t.Helper()
	method, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequestWithContext(t.Context(), method, "http://127.0.0.1:12375"+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	if err == nil && value != nil {
		err = json.Unmarshal(data, value)
	}
	if err != nil || response.StatusCode >= http.StatusBadRequest {
		t.Fatalf("%s: %s: %v", request, data, err)
	}
	return string(data)
}

func archive(t *testing.T, namesAndContents ...string) string {
	var data bytes.Buffer
	w := tar.NewWriter(&data)
	for rest := namesAndContents; len(rest) > 0; rest = rest[2:] {
		if err := w.WriteHeader(&tar.Header{Name: rest[0], Size: int64(len(rest[1])), Mode: 0o644}); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, rest[1]); err != nil {
			t.Fatal(err)
		}
	}
	return data.String()
}

// TestImage uses the image mysql as testcontainers does, without that library's many dependencies.
func TestImage(t *testing.T) {
	if os.Getenv("DOCKER_HOST") != "tcp://127.0.0.1:12375" {
		t.Skip("it needs windtunnel test --with docker")
	}
	docker(t, "POST /containers/create?name=db", `{"Image": "mysql:8.4", "Cmd": ["--max-connections=17"],
		"Env": ["MYSQL_ROOT_PASSWORD=root", "MYSQL_USER=ann", "MYSQL_PASSWORD=it's", "MYSQL_DATABASE=my_bank"],
		"HostConfig": {"PortBindings": {"3306/tcp": [{"HostPort": "13306"}]}}}`, nil)
	docker(t, "PUT /containers/db/archive?path=/docker-entrypoint-initdb.d", archive(t,
		"1.sql", "CREATE TABLE t (v int);\nDELIMITER //\nINSERT INTO t VALUES (1)//",
		"2.sh", `mysql -u"$MYSQL_USER" -p"$MYSQL_PASSWORD" "$MYSQL_DATABASE" -e 'INSERT INTO t VALUES (2)'`), nil)
	docker(t, "POST /containers/db/start", "", nil)
	log := docker(t, "GET /containers/db/logs?stdout=1&stderr=1", "", nil)
	if !strings.Contains(log, "port: 3306  MySQL Community Server") {
		t.Fatal(log)
	}
	for login, want := range map[string]string{
		"ann:it's@tcp(localhost:13306)/my_bank": "3 17", "root:root@tcp(localhost:13306)/my_bank": "3 17",
		"root@tcp(localhost:13306)/": "Error 1045", "ann:it's@tcp(localhost:13306)/mysql": "Error 1044",
	} {
		db, err := sql.Open("mysql", login)
		if err != nil {
			t.Fatal(err)
		}
		var got string
		if err := db.QueryRow("SELECT concat(sum(v), ' ', @@max_connections) FROM t").Scan(&got); err != nil {
			got = err.Error()
		}
		if db.Close(); !strings.HasPrefix(got, want) {
			t.Errorf("%s gives %s, want %s", login, got, want)
		}
	}
	var exec struct{ ID string }
	docker(t, "POST /containers/db/exec", `{"AttachStdout": true, "Tty": true, "Cmd": ["sh", "-c",
		"mysqladmin ping -uroot -proot && mysql -uroot -proot -e 'SELECT v, NULL FROM my_bank.t'"]}`, &exec)
	printed := strings.ReplaceAll(docker(t, "POST /exec/"+exec.ID+"/start", `{"Tty": true}`, nil), "\r", "")
	if printed != "mysqld is alive\nv\tNULL\n1\tNULL\n2\tNULL\n" {
		t.Errorf("the clients print %q", printed)
	}
	docker(t, "POST /containers/db/stop", "", nil)
}
