// Package clusters has tests on sim/cluster and sim/ops whose work is proportional to -size.
package clusters

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/cluster"
	"github.com/windtunnel/windtunnel/sim/ops"
)

var size = flag.Int("size", 1, "the size of the input")

// serve keeps a register, and writes files on request.
func serve() {
	var value atomic.Int64
	http.HandleFunc("/write/{n}", func(_ http.ResponseWriter, r *http.Request) { value.Store(number(r)) })
	http.HandleFunc("/read", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, value.Load()) })
	http.HandleFunc("/files/{n}", func(_ http.ResponseWriter, r *http.Request) {
		for i := range number(r) {
			store(fmt.Sprint("file-", i), 1)
		}
	})
	http.HandleFunc("/bytes/{n}", func(_ http.ResponseWriter, r *http.Request) { store("log", number(r)) })
	log.Fatal(http.ListenAndServe(":8080", nil))
}

func number(r *http.Request) int64 {
	n, _ := strconv.ParseInt(r.PathValue("n"), 10, 64)
	return n
}

func store(name string, bytes int64) {
	file, err := os.Create(name)
	page := make([]byte, min(bytes, 16<<10))
	for ; bytes > 0 && err == nil; bytes -= int64(len(page)) {
		_, err = file.Write(page)
	}
	if err != nil || file.Sync() != nil || file.Close() != nil {
		log.Fatalf("store %s: %v", name, err)
	}
}

func get(ctx context.Context, node, path string) (string, error) {
	request, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+node+":8080"+path, nil)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

func ask(t *testing.T, n *cluster.Node, path string) {
	_, err := get(t.Context(), n.Name(), path)
	require.NoError(t, err)
}

func start(c *cluster.Cluster, name string) *cluster.Node {
	n := c.StartFunc(name, serve)
	n.WaitForPort(8080)
	return n
}

func TestNodes(t *testing.T) {
	c := cluster.New(t)
	for i := range *size {
		ask(t, start(c, fmt.Sprint("n", i)), "/read")
	}
}

func TestRequests(t *testing.T) {
	n := start(cluster.New(t), "a")
	for range *size {
		ask(t, n, "/read")
	}
}

func TestRestarts(t *testing.T) {
	n := start(cluster.New(t), "a")
	for range *size {
		n.PowerOff()
		n.Restart()
		n.WaitForPort(8080)
	}
}

func TestFiles(t *testing.T) {
	n := start(cluster.New(t), "a")
	ask(t, n, fmt.Sprint("/files/", *size))
	n.PowerOff()
}

func TestFileBytes(t *testing.T) {
	n := start(cluster.New(t), "a")
	ask(t, n, fmt.Sprint("/bytes/", *size))
	n.PowerOff()
}

func TestWorkload(t *testing.T) {
	c := cluster.New(t)
	c.CheckRegister(cluster.Register{
		Servers: []*cluster.Node{start(c, "a")}, For: time.Duration(*size) * time.Second,
		Write: func(ctx context.Context, server string, value int) error {
			_, err := get(ctx, server, fmt.Sprint("/write/", value))
			return err
		},
		Read: func(ctx context.Context, server string) (int, error) {
			text, err := get(ctx, server, "/read")
			if err != nil {
				return 0, err
			}
			return strconv.Atoi(text)
		},
	})
}

func TestMethods(t *testing.T) {
	var methods []any
	for i := range int64(*size) {
		methods = append(methods, ops.Named(fmt.Sprint("Add", i), func(n *atomic.Int64) int64 { return n.Add(i) }))
	}
	ops.Check(t, func() *atomic.Int64 { return new(atomic.Int64) }, methods...)
}

const schema = "CREATE TABLE a (id int PRIMARY KEY)"

func insertRows(query func(sql string) [][]string) {
	for i := range *size {
		query(fmt.Sprintf("INSERT INTO a VALUES (%d)", i))
	}
}

func TestPostgres(t *testing.T) { insertRows(cluster.New(t).Postgres("db", cluster.SQL(schema)).Query) }
func TestMySQL(t *testing.T)    { insertRows(cluster.New(t).MySQL("db", cluster.SQL(schema)).Query) }
