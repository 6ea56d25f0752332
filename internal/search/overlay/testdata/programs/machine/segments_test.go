package machine

import (
	"io"
	"net"
	"path/filepath"
	"testing"
)

func connect(t *testing.T, network, address string) (client, server net.Conn) {
	listener, err := net.Listen(network, address)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	if client, err = net.Dial(network, listener.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if server, err = listener.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close(); server.Close() })
	return client, server
}

// firstReads returns what the first read gets of writes of several sizes.
func firstReads(t *testing.T, client, server net.Conn) (got []int) {
	for _, size := range []int{5, 1448, 1449, 10000} {
		buffer := make([]byte, size)
		client.Write(buffer)
		n, _ := server.Read(buffer)
		if _, err := io.ReadFull(server, buffer[n:]); err != nil {
			t.Fatal(err)
		}
		got = append(got, n)
	}
	return got
}

func TestReadsOverTCP(t *testing.T) {
	client, server := connect(t, "tcp", "127.0.0.1:0")
	observe(firstReads(t, client, server))
}

func TestReadsOverUnixSocket(t *testing.T) {
	client, server := connect(t, "unix", filepath.Join(t.TempDir(), "s"))
	observe(firstReads(t, client, server))
}
