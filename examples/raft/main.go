// Command raft keeps a list of entries on several machines: hashicorp/raft with its log in a file, behind net/http.
//
//	raft -servers=a,b,c -data=/var/lib/raft
//
// POST / appends its body to the list, and GET / returns the list, an entry a line. Only the leader does that; the
// others respond with 503.
//
// Its test runs three of these servers, as they are, on simulated machines that lose their power and are
// partitioned: see package sim/cluster.
package main

import (
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	boltdb "github.com/hashicorp/raft-boltdb/v2"
)

const (
	raftPort = ":7000"
	timeout  = 2 * time.Second // for a call between servers
	maxEntry = 1 << 10         // bytes
)

func main() {
	servers := flag.String("servers", "", "host `names` of all servers, separated by commas")
	data := flag.String("data", ".", "`folder` for the log and the snapshots")
	noSync := flag.Bool("nosync", false, "do not sync the log, which is faster and wrong")
	reads := flag.String("reads", "barrier", "how a leader confirms reads: barrier, or the wrong lease or flag")
	flag.Parse()
	if *servers == "" {
		log.Fatal("-servers is empty: name the hosts of all servers, as in -servers=a,b,c")
	}
	entries := &list{}
	server, err := start(entries, strings.Split(*servers, ","), *data, *noSync)
	if err != nil {
		log.Fatal(err)
	}
	confirm, err := confirmation(server, *reads)
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("POST /", func(w http.ResponseWriter, r *http.Request) {
		entry, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxEntry))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		} else if err := server.Apply(entry, timeout).Error(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
	http.HandleFunc("GET /", func(w http.ResponseWriter, _ *http.Request) {
		if err := confirm(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprint(w, entries)
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}

// start starts this host's server. Without files from an earlier start, it forms a cluster with the other servers.
func start(entries *list, servers []string, data string, noSync bool) (*raft.Raft, error) {
	host, err := os.Hostname()
	if err != nil {
		return nil, err
	}
	address, err := net.ResolveTCPAddr("tcp", host+raftPort)
	if err != nil {
		return nil, err
	}
	transport, err := raft.NewTCPTransport(raftPort, address, 2, timeout, os.Stderr)
	if err != nil {
		return nil, err
	}
	snapshots, err := raft.NewFileSnapshotStore(data, 2, os.Stderr) // creates the folder
	if err != nil {
		return nil, err
	}
	logs, err := boltdb.New(boltdb.Options{Path: filepath.Join(data, "raft.db"), NoSync: noSync})
	if err != nil {
		return nil, err
	}
	config := raft.DefaultConfig()
	config.LocalID, config.LogLevel = raft.ServerID(host), "INFO"
	var members raft.Configuration
	for _, name := range servers {
		members.Servers = append(members.Servers,
			raft.Server{ID: raft.ServerID(name), Address: raft.ServerAddress(name + raftPort)})
	}
	known, err := raft.HasExistingState(logs, logs, snapshots)
	if err == nil && !known {
		err = raft.BootstrapCluster(config, logs, logs, snapshots, transport, members)
	}
	if err != nil {
		return nil, err
	}
	return raft.NewRaft(config, entries, logs, logs, snapshots, transport)
}
