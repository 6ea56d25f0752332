package main

import (
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"

	"github.com/windtunnel/windtunnel/internal/simlib/db/standin"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

// respondOK is the built-in stand-in (fake server) for a host of --node that has no program. It accepts all HTTP
// requests and mails.
func respondOK() {
	server := mailServer{store: appendToMailbox}
	if os.Getenv("SSL_CERT_FILE") == cluster.CAFile {
		certificate, err := tls.LoadX509KeyPair(cluster.CertFile, cluster.KeyFile)
		if err != nil {
			log.Fatal(err)
		}
		server.tls = &tls.Config{Certificates: []tls.Certificate{certificate}}
		listen("465", server.serveTLS)
	}
	listen("25", server.serve)
	listen("587", server.serve)
	listen("1025", mailServer{}.serve) // plain SMTP, for clients that would use TLS but reject our certificate
	listen("2525", server.serve)
	log.Fatal(http.ListenAndServe(":80", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // A client that has left needs no response.
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, "{}")
	})))
}

func listen(port string, serve func(net.Conn)) {
	listener, err := net.Listen("tcp", ":"+port)
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go serve(conn)
		}
	}()
}

// appendToMailbox stores a received mail in the file standin.MailboxFile.
func appendToMailbox(m standin.Mail) {
	file, err := os.OpenFile(standin.MailboxFile, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err == nil {
		_, err = file.Write(m.Encode())
		file.Close()
	}
	if err != nil {
		log.Fatal(err)
	}
}
