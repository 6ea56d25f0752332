package standin

import (
	"bytes"
	"encoding/json"
	"net/mail"
	"slices"
	"strings"
)

// MailboxFile is where the built-in stand-in, a fake of the external services that the service under test calls, keeps
// the mails that have arrived by TLS. Each line is an encoded Mail.
const MailboxFile = "/mailbox"

// Mail has the parts of a mail that are compared between runs. The body is left out: in encoded text, random tokens and
// times cannot be told from the rest.
type Mail struct {
	Recipients, Subject string
	Refused             bool // The TLS handshake has failed, so the client could send nothing.
}

// NewMail returns the mail for the arguments of the RCPT commands, and the text after DATA.
func NewMail(recipients []string, text []byte) Mail {
	m := Mail{Recipients: strings.Join(slices.Sorted(slices.Values(recipients)), " ")}
	if message, err := mail.ReadMessage(bytes.NewReader(text)); err == nil {
		m.Subject = message.Header.Get("Subject")
	}
	return m
}

// Encode returns the mail as a line of the MailboxFile.
func (m Mail) Encode() []byte {
	line, _ := json.Marshal(m) // Encoding plain values cannot fail.
	return append(line, '\n')
}

func (m Mail) call() call { return call{method: "MAIL", target: m.Recipients, content: m.Subject} }

// readMailbox returns the mails of a MailboxFile as calls to the stand-in. complete is false if a mail was refused or
// cannot be decoded.
func readMailbox(file []byte) (calls []call, complete bool) {
	complete = true
	for line := range bytes.Lines(file) {
		var m Mail
		if json.Unmarshal(line, &m) != nil || m.Refused {
			complete = false
			continue
		}
		calls = append(calls, m.call())
	}
	return calls, complete
}

// isTLS reports whether some bytes begin with a TLS record.
func isTLS(data []byte) bool {
	const firstType, lastType, majorVersion = 20, 23, 3
	return len(data) > 1 && firstType <= data[0] && data[0] <= lastType && data[1] == majorVersion
}

// withoutTLS returns the unencrypted beginning of an SMTP stream. It keeps a STARTTLS command that no handshake
// follows.
func withoutTLS(stream []byte) []byte {
	if isTLS(stream) {
		return nil
	}
	length := 0
	for line := range bytes.Lines(stream) {
		if bytes.EqualFold(line, []byte("STARTTLS\r\n")) && isTLS(stream[length+len(line):]) {
			break
		}
		length += len(line)
	}
	return stream[:length]
}
