package http

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

func TestABodyIsCheckedInItsCharset(t *testing.T) {
	const found, absent = "found", "absent"
	for _, c := range []struct{ charset, body, text, want string }{
		{"ISO-8859-1", "ung\xfcltig", "ungültig", found},
		{`"iso-8859-1"; x=y`, "g\xfcltig", "ungültig", absent},
		{"ISO-8859-1", "ungültig", "ungültig", found}, // UTF-8, mislabelled with the server's default
		{"Shift_JIS", "\x83G\x83\x89\x81[", "エラー", found},
		{"iso-2022-jp", "\x1b$B%(%i!<\x1b(B", "エラー", found},
		{"utf-16le", "n\x00o\x00", "no", found},
		{"utf-16be", "\x00n\x00o", "no", found},
		{"utf-16", "no", "no", found},
		{"utf-8", "\xff\xfen\x00o\x00", "no", found},
		{"", "\xfe\xff\x00n\x00o", "no", found},
		{"", "<meta charset=latin1>ung\xfcltig", "ungültig", found},
		{"", "<meta charset=windows-1251>\xed\xe5\xf2", "нет", found},
		{"", "%PDF\xfc", "Error", absent},
		{"", "ung\xfcltig", "ungültig", found},
		{"utf-8", "ung\xfcltig", "ungültig", absent},
		{"ibm037", "\x95\x96", "no", absent},
		{"latin-1", "Welcome Jos\xe9", "Welcome", found},
		{"ISO8859_1", "Welcome Jos\xe9", "José", found},
		{"utf-8", "Grüße aus dem Caf\xc3...", "ungültig", absent},
		{"utf-8", "Grüße aus dem Caf\xc3...", "Grüße", found},
		{"utf8mb4", "gültig", "ungültig", absent},
	} {
		contentType := "text/html; Charset=" + c.charset
		// parsed has a parsed header; brief has only the raw bytes of its header, as the fast path leaves it.
		parsed, brief := response("", []byte(c.body), true), response("", []byte(c.body), true)
		parsed.Header.Set("Content-Type", contentType)
		brief.Header, brief.head = nil, []byte("HTTP/1.1 200 OK\r\ncontent-type: "+contentType+"\r\n\r\n")
		with := load.Check{Kind: load.CheckBody, Want: c.text}
		without := load.Check{Kind: load.CheckNoBody, Want: c.text}
		want := map[string][2]string{
			found: {"", without.Failure()}, absent: {with.Failure(), ""},
		}[c.want]
		for _, got := range []Answer{parsed, brief} {
			require.Equal(t, want, [2]string{causeOf(got, with), causeOf(got, without)}, "%+v", c)
		}
	}
}
