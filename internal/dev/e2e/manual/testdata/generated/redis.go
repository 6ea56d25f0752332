package main

import (
	"bufio"
	"fmt"
	"log"
	"net"
	"strconv"
	"strings"
)

// redis is the connection of one request, which opens it with its first command.
type redis struct {
	conn    net.Conn
	replies *bufio.Scanner
}

// ask sends a pipeline with a command on each line, and returns the sum of the replies.
func (r *redis) ask(commands string) int64 {
	if r.conn == nil {
		conn, err := net.Dial("tcp", "localhost:6379")
		if err != nil {
			log.Fatal(err)
		}
		r.conn, r.replies = conn, bufio.NewScanner(conn)
	}
	fmt.Fprint(r.conn, strings.ReplaceAll(commands+"\n", "\n", "\r\n"))
	return r.sum(1 + strings.Count(commands, "\n"))
}

// sum reads some values. A text that is no number counts as 0, and nil as -1.
func (r *redis) sum(values int) (total int64) {
	for range values {
		if !r.replies.Scan() || strings.HasPrefix(r.replies.Text(), "-") {
			log.Fatal(r.replies.Text(), r.replies.Err())
		}
		line := r.replies.Text()
		n, _ := strconv.ParseInt(line[1:], 10, 64)
		if line[0] == '*' && n >= 0 {
			n = r.sum(int(n))
		} else if line[0] == '$' && n >= 0 && r.replies.Scan() {
			n, _ = strconv.ParseInt(r.replies.Text(), 10, 64)
		}
		total += n
	}
	return total
}

func (r *redis) close() {
	if r.conn != nil {
		r.conn.Close()
	}
}
