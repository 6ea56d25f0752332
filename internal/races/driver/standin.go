package main

import (
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/textproto"
	"strings"
)

// respondOK is the stand-in that has no program.
func respondOK() {
	for _, port := range []string{"25", "587", "1025", "2525"} {
		listener, err := net.Listen("tcp", ":"+port)
		if err != nil {
			log.Fatal(err)
		}
		go func() {
			for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
				go acceptMail(conn)
			}
		}()
	}
	log.Fatal(http.ListenAndServe(":80", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // A client that has left needs no response.
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, "{}")
	})))
}

// acceptMail serves a client of SMTP (RFC 5321). It accepts every login and every mail, and offers no TLS.
func acceptMail(client net.Conn) {
	defer client.Close()
	conn := textproto.NewConn(client)
	// After an error, the next command is empty.
	ask := func(reply string) string {
		_ = conn.PrintfLine("%s", reply)
		line, _ := conn.ReadLine()
		return line
	}
	for reply := "220 stand-in ESMTP"; ; {
		words := strings.Fields(strings.ToUpper(ask(reply)))
		reply = "250 OK"
		switch append(words, "QUIT")[0] {
		case "EHLO":
			reply = "250-stand-in\r\n250-8BITMIME\r\n250 AUTH PLAIN"
		case "AUTH":
			reply = "235 OK"
			if len(words) < 3 {
				ask("334 ")
			}
		case "DATA":
			_ = conn.PrintfLine("354 continue")
			_, _ = io.Copy(io.Discard, conn.DotReader())
		case "STARTTLS":
			reply = "454 the stand-in has no TLS"
		case "QUIT":
			_ = conn.PrintfLine("221 OK")
			return
		}
	}
}
