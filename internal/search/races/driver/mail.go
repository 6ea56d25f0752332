package main

import (
	"crypto/tls"
	"net"
	"net/textproto"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/db/standin"
)

// mailServer is a fake mail server for the service under test. It speaks SMTP (RFC 5321), and accepts every login and
// every mail.
type mailServer struct {
	tls   *tls.Config        // nil if the server offers no TLS
	store func(standin.Mail) // gets the mails that arrive by TLS; other mails are read from the network traffic
}

// serve serves a client that begins without TLS.
func (s mailServer) serve(client net.Conn) {
	defer client.Close()
	session := mailSession{Conn: textproto.NewConn(client), offersTLS: s.tls != nil}
	session.reply(greeting)
	if session.run() {
		s.runEncrypted(client, false)
	}
}

// serveTLS serves a client that begins with a handshake (RFC 8314).
func (s mailServer) serveTLS(client net.Conn) {
	defer client.Close()
	s.runEncrypted(client, true)
}

const greeting = "220 stand-in ESMTP"

func (s mailServer) runEncrypted(client net.Conn, greets bool) {
	conn := tls.Server(client, s.tls)
	defer func() { _ = conn.Close() }()
	if conn.Handshake() != nil {
		s.store(standin.Mail{Refused: true})
		return
	}
	session := mailSession{Conn: textproto.NewConn(conn), store: s.store}
	if greets {
		session.reply(greeting)
	}
	session.run()
}

type mailSession struct {
	*textproto.Conn
	offersTLS bool
	store     func(standin.Mail) // nil without TLS
}

// reply sends a line. It ignores a write error, because the next read then fails, too.
func (s mailSession) reply(text string) { _ = s.PrintfLine("%s", text) }

// run serves commands until the client leaves, or until a handshake follows.
func (s mailSession) run() (startsTLS bool) {
	var recipients []string
	for {
		line, _ := s.ReadLine() // After an error, the line is empty.
		reply := "250 OK"
		switch verb, rest, _ := strings.Cut(line, " "); strings.ToUpper(verb) {
		case "EHLO":
			reply = "250-stand-in\r\n250-8BITMIME\r\n250-SMTPUTF8\r\n"
			if s.offersTLS {
				reply += "250-STARTTLS\r\n"
			}
			reply += "250 AUTH PLAIN LOGIN"
		case "AUTH":
			s.readCredentials(rest)
			reply = "235 OK"
		case "MAIL":
			recipients = nil
		case "RCPT":
			recipients = append(recipients, rest)
		case "DATA":
			s.reply("354 continue")
			if text, err := s.ReadDotBytes(); err == nil && s.store != nil {
				s.store(standin.NewMail(recipients, text))
			}
		case "STARTTLS":
			if s.offersTLS {
				s.reply("220 ready")
				return true
			}
			reply = "454 this port has no TLS"
		case "QUIT", "":
			s.reply("221 OK")
			return false
		}
		s.reply(reply)
	}
}

// readCredentials sends the challenges of a mechanism (RFC 4954). The command may have the first response.
func (s mailSession) readCredentials(arguments string) {
	mechanism, response, _ := strings.Cut(arguments, " ")
	challenges := []string{""}
	if strings.EqualFold(mechanism, "LOGIN") {
		challenges = []string{"VXNlcm5hbWU6", "UGFzc3dvcmQ6"} // "Username:" and "Password:"
	}
	if response != "" {
		challenges = challenges[1:]
	}
	for _, challenge := range challenges {
		s.reply("334 " + challenge)
		_, _ = s.ReadLine() // Any response is right.
	}
}
