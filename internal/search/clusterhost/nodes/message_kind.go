package nodes

import (
	"bytes"
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/network"
)

// A messageKind is what similar messages have in common, without their ids and values: "GET /orders/*". It is part of
// the keys of choices. Do not change how kinds are derived: stored failure files would lose the faults that follow a
// certain message.
type messageKind string

const (
	maxKindsOfLink = 32  // further kinds from one node to another count as "other data": they may be random
	maxKindBytes   = 256 // how many bytes of a message are looked at
	maxKindWord    = 24  // bytes of a word
	maxKindPath    = 3   // elements of a URL's path
)

// messageKinds is the state for classifying the messages of a run.
type messageKinds struct {
	ofLink   map[[2]*node][]messageKind // the kinds seen so far, by sender and receiver
	requests map[uint64]messageKind     // what the client of each connection has sent last
	latest   map[uint64][]byte          // the beginning of that request, if it was for an installed server
}

// classify returns the kind of a frame with data. The kind of a reply names the request.
func (known messageKinds) classify(from, to *node, conn *network.Conn, f frame) messageKind {
	kind, link := cmp.Or(databaseKind(from, to, f.Data), guessKind(f.Data)), [2]*node{from, to}
	onConnection := f.Kind == shm.FrameData && conn != nil
	if request := known.requests[f.Conn]; onConnection && conn.Client() != from.Endpoint && request != "" {
		kind += " for " + request
	}
	if onConnection {
		if _, name := from.database().Classify(known.latest[f.Conn], f.Data); name != "" {
			kind = messageKind("the reply to " + name)
		}
	}
	if to.program.Guest != nil && onConnection {
		known.latest[f.Conn] = bytes.Clone(f.Data[:min(len(f.Data), maxKindBytes)])
	}
	if !slices.Contains(known.ofLink[link], kind) {
		if len(known.ofLink[link]) == maxKindsOfLink {
			kind = "other data"
		} else {
			known.ofLink[link] = append(known.ofLink[link], kind)
		}
	}
	if onConnection && conn.Client() == from.Endpoint {
		known.requests[f.Conn] = kind
	}
	return kind
}

// guessKind returns the kind of a message whose protocol is not known: the method and path or the status of HTTP, the
// first word of other text, or else the first byte and the magnitude of the size.
func guessKind(data []byte) messageKind {
	if len(data) == 0 {
		return "no data"
	}
	line, _, _ := bytes.Cut(data[:min(len(data), maxKindBytes)], []byte("\n"))
	first, rest, _ := strings.Cut(strings.TrimSpace(string(line)), " ")
	second, _, _ := strings.Cut(rest, " ")
	switch {
	case strings.HasPrefix(first, "HTTP/1.") && len(second) == 3 && strings.Trim(second, "0123456789") == "":
		return messageKind("status " + second)
	case isWord(first) && strings.HasPrefix(second, "/"):
		return messageKind(first + " " + pathPattern(second))
	case isWord(first) && len(first) > 1:
		return messageKind(first)
	}
	return messageKind(fmt.Sprintf("0x%02x (under %d bytes)", data[0], 1<<((bits.Len(uint(len(data)))+1)&^1)))
}

// pathPattern returns the beginning of a path, with a * for each element that may be an id.
func pathPattern(path string) string {
	path, _, _ = strings.Cut(path, "?")
	elements := strings.Split(path[1:], "/")
	elements = elements[:min(len(elements), maxKindPath)]
	for i, element := range elements {
		version := len(element) == 2 && element[0] == 'v' && element[1] >= '0' && element[1] <= '9'
		if element != "" && !version && !isWord(element) {
			elements[i] = "*"
		}
	}
	return "/" + strings.Join(elements, "/")
}

// isWord reports whether a text is short, and has only letters and joining characters such as hyphens.
func isWord(text string) bool {
	return text != "" && len(text) <= maxKindWord && !strings.ContainsFunc(text, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && r != '-' && r != '_' && r != '.'
	})
}
