package main

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/check/model"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

var servers = []string{"a", "b", "c"}

// Three clients write and read at the same time. `windtunnel test ./examples/keyvalue` runs it.
func TestTheStoreIsLinearizable(t *testing.T) {
	c := cluster.New(t)
	c.UseRealisticNetwork()
	for _, name := range servers {
		c.Start(name, ".", "-servers=http://a:8080,http://b:8080,http://c:8080", "-data=/var/lib/keyvalue")
	}
	time.Sleep(time.Second)
	c.Disturb(cluster.PowerCuts, cluster.Partitions, cluster.Pauses, cluster.Clocks, cluster.Holds)
	history := c.NewHistory()
	var clients sync.WaitGroup
	for id := range 3 {
		clients.Go(func() {
			for i := range 6 {
				write(history, id, servers[i%len(servers)], 100*(id+1)+i)
				_ = read(history, id, servers[rand.IntN(len(servers))]) // it may fail while there are faults
			}
		})
	}
	clients.Wait()
	c.Calm() // ends the faults
	for _, server := range servers {
		c.Eventually("every server answers", 10*time.Second, func() error { return read(history, 0, server) })
	}
	c.Linearizable("the store is linearizable", model.Register(0), history)
}

func write(history *check.History, id int, server string, value int) {
	operation := history.Call(id, model.Write[int]{Value: value})
	if put(server, value) == nil { // otherwise the operation stays open: the value may have been stored
		operation.Return(nil)
	}
}

func read(history *check.History, id int, server string) error {
	operation := history.Call(id, model.Read{})
	value, err := get(server)
	if err != nil {
		operation.Refuse() // a failed read tells the checker nothing
		return err
	}
	operation.Return(value)
	return nil
}

var client = http.Client{Timeout: 5 * time.Second}

func put(server string, value int) error {
	request, err := http.NewRequest(http.MethodPut, "http://"+server+":8080/x", strings.NewReader(strconv.Itoa(value)))
	if err != nil {
		return err
	}
	_, err = answer(client.Do(request))
	return err
}

func get(server string) (int, error) {
	text, err := answer(client.Get("http://" + server + ":8080/x"))
	if err != nil || text == "" {
		return 0, err
	}
	return strconv.Atoi(text)
}

func answer(r *http.Response, err error) (string, error) {
	if err != nil {
		return "", err
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	if err == nil && r.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", r.Status, text)
	}
	return string(text), err
}
