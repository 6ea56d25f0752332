package searched

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
)

func TestRedis(*testing.T) {
	conn := must(net.Dial("tcp", "localhost:6379"))
	defer conn.Close()
	for i := range *size {
		must(fmt.Fprintf(conn, "SET key%d value\r\n", i))
		must(io.CopyN(io.Discard, conn, int64(len("+OK\r\n"))))
	}
}

func TestContainers(t *testing.T) {
	post := func(path, body string) (id string) {
		url := strings.Replace(os.Getenv("DOCKER_HOST"), "tcp:", "http:", 1) + "/v1.47/containers/" + path
		response := must(http.Post(url, "application/json", strings.NewReader(body)))
		defer response.Body.Close()
		if response.StatusCode >= 300 {
			t.Fatal(response.Status)
		}
		var created struct{ ID string }
		json.NewDecoder(response.Body).Decode(&created)
		return created.ID
	}
	for range *size {
		post(post("create", `{"Image": "redis", "HostConfig": {"PublishAllPorts": true}}`)+"/start", "")
	}
}
