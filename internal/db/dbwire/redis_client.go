package dbwire

import (
	"errors"
	"fmt"
	"io"
)

// RedisCommand sends one command to Redis and returns the strings and numbers of its reply, in order.
func RedisCommand(conn io.ReadWriter, args ...string) ([]string, error) {
	command := fmt.Appendf(nil, "*%d\r\n", len(args))
	for _, arg := range args {
		command = fmt.Appendf(command, "$%d\r\n%s\r\n", len(arg), arg)
	}
	if _, err := conn.Write(command); err != nil {
		return nil, err
	}
	var received []byte
	for buffer := make([]byte, 1<<20); ; {
		n, err := conn.Read(buffer)
		received = append(received, buffer[:n]...)
		reply, _, whole := cutValue(received, 0)
		switch {
		case whole && (reply.kind == respError || reply.kind == respBlobError):
			return nil, errors.New(reply.text)
		case whole:
			return reply.appendTexts(nil), nil
		case err != nil:
			return nil, err
		}
	}
}

func (v value) appendTexts(texts []string) []string {
	if v.elements == nil {
		return append(texts, v.text)
	}
	for _, element := range v.elements {
		texts = element.appendTexts(texts)
	}
	return texts
}
