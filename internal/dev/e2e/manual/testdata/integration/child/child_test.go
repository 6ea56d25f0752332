package child

import (
	"bufio"
	"fmt"
	"log"
	"net"
	"os"
	"os/exec"
	"testing"
)

func TestMain(m *testing.M) {
	conn, err := net.Dial("tcp", os.Getenv("REDIS_ADDRESS"))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Fprint(conn, "PING\r\n")
	if reply, err := bufio.NewReader(conn).ReadString('\n'); reply != "+PONG\r\n" {
		log.Fatalf("%q, %v", reply, err)
	}
	m.Run()
}

func TestQuiet(t *testing.T) {}

func TestChild(t *testing.T) {
	if err := exec.Command("/bin/sh", "-c", "true").Run(); err != nil {
		t.Fatal(err)
	}
}
