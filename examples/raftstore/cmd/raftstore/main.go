// Command raftstore runs a server of the store on a real host, or one operation as a client.
//
//	raftstore -servers a:7000,b:7000,c:7000 -id 1 -data /var/lib/raftstore init
//	raftstore -servers a:7000,b:7000,c:7000 -id 1 -data /var/lib/raftstore serve
//	raftstore -servers a:7000,b:7000,c:7000 put color blue
//	raftstore -servers a:7000,b:7000,c:7000 get color
//
// Run init once for each server of a new cluster, and never for a server that has lost its folder.
//
// A server exits after an error of its disk, so run it under a supervisor. It checks nobody's identity: on a network
// that you do not trust, set transport.Config.TLS.
//
//simvet:outside it starts a node on a real machine
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/examples/raftstore"
	"github.com/windtunnel/windtunnel/transport"
)

const usage = "usage: raftstore -servers A,B,C { -id N -data FOLDER { init | serve } | put KEY VALUE | get KEY }"

func main() {
	config := raftstore.Config{Tick: 100 * time.Millisecond, SnapshotEvery: 10_000, CheckQuorum: true}
	servers := flag.String("servers", "", "`addresses` of all servers, with commas, in the same order everywhere")
	flag.Uint64Var(&config.ID, "id", 0, "position of this server in -servers, from 1")
	data := flag.String("data", "", "`folder` of this server")
	flag.Parse()
	for address := range strings.SplitSeq(*servers, ",") {
		config.Servers = append(config.Servers, core.Address(address))
	}
	var err error
	switch args := flag.Args(); {
	case *servers != "" && *data != "" && len(args) == 1 && args[0] == "init":
		err = create(config, *data)
	case *servers != "" && *data != "" && len(args) == 1 && args[0] == "serve":
		err = serve(config, *data)
	case *servers != "" && (len(args) == 2 && args[0] == "get" || len(args) == 3 && args[0] == "put"):
		err = operate(config.Servers, args)
	default:
		fmt.Fprintln(os.Stderr, usage)
		os.Exit(2)
	}
	if errors.Is(err, raftstore.ErrEmpty) {
		err = fmt.Errorf("%w; if the whole cluster is new, run init first", err)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "raftstore:", err)
		os.Exit(1)
	}
}

// openFolder returns a folder as a disk, and the lock that keeps other processes out of it.
func openFolder(folder string) (core.Disk, io.Closer, error) {
	disk, err := transport.OpenDisk(folder)
	if err != nil {
		return nil, nil, err
	}
	lock, err := lockFolder(folder)
	if err != nil {
		return nil, nil, fmt.Errorf("lock %s: %w; does another server use it?", folder, err)
	}
	return disk, lock, nil
}

// create prepares the folder of a server of a new cluster.
func create(config raftstore.Config, folder string) error {
	disk, lock, err := openFolder(folder)
	if err != nil {
		return err
	}
	defer lock.Close()
	return raftstore.Create(disk, config)
}

// serve runs a server until a signal arrives, or until it fails.
func serve(config raftstore.Config, folder string) error {
	if err := config.Validate(); err != nil {
		return err
	}
	node, err := transport.New(transport.Config{Name: fmt.Sprint("server-", config.ID), Log: slog.Default()})
	if err != nil {
		return err
	}
	endpoint, err := node.Env().Listen("tcp", string(config.Servers[config.ID-1]))
	if err != nil {
		return err
	}
	disk, lock, err := openFolder(folder)
	if err != nil {
		return err
	}
	defer lock.Close()
	signals, ended := make(chan os.Signal, 1), make(chan error, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	node.Start(func(env core.Env) { ended <- raftstore.Run(env, endpoint, disk, config) })
	select {
	case err := <-ended:
		return err
	case <-node.Down():
		return node.Err()
	case <-signals:
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		return node.Stop(ctx)
	}
}

// operate does a put or a get.
func operate(servers []core.Address, args []string) error {
	node, err := transport.New(transport.Config{Name: "client-" + rand.Text()})
	if err != nil {
		return err
	}
	defer node.Kill()
	env := node.Env()
	calls, err := rpc.Start(env, "127.0.0.1:0", rpc.Config{}, nil)
	if err != nil {
		return err
	}
	ctx, cancel := env.WithTimeout(env.Context(), 10*time.Second)
	defer cancel()
	client := raftstore.NewClient(env, calls, servers, time.Second)
	if args[0] == "put" {
		return client.Put(ctx, args[1], args[2])
	}
	value, found, err := client.Get(ctx, args[1])
	switch {
	case err != nil:
		return err
	case !found:
		return errors.New("no such key: " + args[1])
	}
	fmt.Println(value)
	return nil
}
