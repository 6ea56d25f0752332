package main

import (
	"net"
	"net/smtp"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheStandInAcceptsAMailAfterALogin(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	go func() {
		if conn, err := listener.Accept(); err == nil {
			acceptMail(conn)
		}
	}()
	require.NoError(t, smtp.SendMail(listener.Addr().String(), smtp.PlainAuth("", "shop", "secret", "127.0.0.1"),
		"shop@example.com", []string{"ann@example.com"}, []byte("Subject: hello\r\n\r\nQUIT\r\n.\r\n")))
}
