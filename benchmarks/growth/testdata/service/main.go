// Command service is a correct service on PostgreSQL. It needs no driver, and so builds quickly.
package main

import (
	"bufio"
	"encoding/binary"
	"log"
	"net"
	"net/http"
	"strconv"
)

func main() {
	log.Fatal(http.ListenAndServe("localhost:8080", http.HandlerFunc(serve)))
}

func serve(_ http.ResponseWriter, r *http.Request) {
	id, _ := strconv.Atoi(r.FormValue("id"))
	reads, _ := strconv.Atoi(r.FormValue("reads"))
	conn, err := net.Dial("tcp", "localhost:5432")
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()
	replies := bufio.NewReader(conn)
	send := func(kind, body string) {
		conn.Write(append(binary.BigEndian.AppendUint32([]byte(kind), uint32(len(body)+5)), body+"\x00"...))
		awaitReady(replies)
	}
	send("", "\x00\x03\x00\x00user\x00postgres\x00database\x00postgres\x00")
	where := " WHERE id = " + strconv.Itoa(id)
	send("Q", "BEGIN")
	send("Q", "SELECT n FROM a"+where+" FOR UPDATE")
	for range reads {
		send("Q", "SELECT n FROM a"+where)
	}
	send("Q", "UPDATE a SET n = n + 1"+where)
	send("Q", "COMMIT")
}

func awaitReady(replies *bufio.Reader) {
	for {
		var head struct {
			Kind byte
			Size uint32
		}
		if err := binary.Read(replies, binary.BigEndian, &head); err != nil || head.Kind == 'E' {
			log.Fatalf("the statement has failed: %v", err)
		}
		replies.Discard(int(head.Size) - 4)
		if head.Kind == 'Z' {
			return
		}
	}
}
