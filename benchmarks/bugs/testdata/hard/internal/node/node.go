// Package node has what the programs of a cluster share: calls over HTTP, health checks, and durable values.
package node

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"time"
)

// Failed is the result of a call that has no response.
const Failed = "failed"

var client = &http.Client{Timeout: 200 * time.Millisecond}

// Call returns the result of an operation on a node, or Failed.
func Call(node, operation string, argument any) string {
	response, err := client.Get(fmt.Sprintf("http://%s:8080/%s?%v", node, operation, argument))
	if err != nil {
		return Failed
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return Failed
	}
	return string(body)
}

// Handle serves an operation with one argument.
func Handle(operation string, do func(argument string) any) {
	http.HandleFunc("/"+operation, func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, do(r.URL.RawQuery)) })
}

// Every calls a function in the background, again and again.
func Every(pause time.Duration, do func()) {
	go func() {
		for {
			time.Sleep(pause)
			do()
		}
	}()
}

// Serve serves the operations, and checks the health of peers.
func Serve(peers ...string) {
	Handle("ping", func(string) any { return "ok" })
	for _, peer := range peers {
		Every(250*time.Millisecond, func() { Call(peer, "ping", "") })
	}
	log.Fatal(http.ListenAndServe(":8080", nil))
}

// Traffic sends unrelated requests to nodes for some time.
func Traffic(lasts time.Duration, nodes ...string) {
	for i, end := 0, time.Now().Add(lasts); time.Now().Before(end); i++ {
		Call(nodes[i%len(nodes)], "ping", i)
		time.Sleep(60 * time.Millisecond)
	}
}

// Name returns that of this node.
func Name() string {
	name, err := os.Hostname()
	Must(err)
	return name
}

// Put stores a value atomically and durably.
func Put(key string, value any) {
	Write(key+".tmp", fmt.Sprint(value))
	Must(os.Rename(key+".tmp", key))
	SyncFolder()
}

// Write overwrites a file and syncs it.
func Write(name, text string) {
	file, err := os.Create(name)
	Must(err)
	_, err = file.WriteString(text)
	Must(errors.Join(err, file.Sync(), file.Close()))
}

// SyncFolder makes the names of files durable.
func SyncFolder() {
	folder, err := os.Open(".")
	Must(err)
	Must(errors.Join(folder.Sync(), folder.Close()))
}

// Get returns a stored value, or "".
func Get(key string) string {
	text, _ := os.ReadFile(key)
	return string(text)
}

// Must ends the program if there is an error.
func Must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
