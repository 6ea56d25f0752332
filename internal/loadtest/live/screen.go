package live

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"golang.org/x/term"
)

// Screen draws lines at the bottom of a terminal. Its methods are safe for concurrent use.
type Screen struct {
	out    io.Writer
	size   func() (width, height int)
	colour bool

	mu     sync.Mutex
	draw   func(width, height int, colour bool) []string // nil before the first Show
	drawn  []string                                      // what is on the terminal now
	width  int                                           // the terminal's width at the last redraw
	closed bool
}

// NewScreen returns a screen on a terminal, which it draws on through out. It is nil if the file is not a terminal
// that can be drawn on.
func NewScreen(file *os.File, out io.Writer) *Screen {
	fd := int(file.Fd()) //nolint:gosec // a file descriptor is small
	if !term.IsTerminal(fd) || os.Getenv("TERM") == "dumb" || !supportsEscapes(file) {
		return nil
	}
	return &Screen{out: out, colour: os.Getenv("NO_COLOR") == "", size: func() (int, int) {
		width, height, err := term.GetSize(fd)
		if err != nil || width == 0 || height == 0 { // some terminals have no size
			return 80, 24
		}
		return width, height
	}}
}

// Show sets what is drawn, and draws it.
func (s *Screen) Show(draw func(width, height int, colour bool) []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closed {
		s.draw = draw
		_ = s.redraw(nil) // if the terminal is gone, nobody would see an error
	}
}

// Resized redraws the lines if the terminal has another width now.
func (s *Screen) Resized() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if width, _ := s.size(); width != s.width && s.drawn != nil {
		_ = s.redraw(nil) // if the terminal is gone, nobody would see an error
	}
}

// Close removes the lines.
func (s *Screen) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.draw, s.closed = nil, true
	_ = s.redraw(nil)
}

// Above returns a writer for messages. Complete lines appear above the screen's lines, and a partial line is buffered
// until its newline. Messages go to the given file, which may differ from the screen's file.
func (s *Screen) Above(file io.Writer) io.Writer { return &above{screen: s, file: file} }

// above is the writer that Screen.Above returns.
type above struct {
	screen *Screen
	file   io.Writer
	rest   []byte // an incomplete line; guarded by the screen's lock
}

func (a *above) Write(p []byte) (int, error) {
	s := a.screen
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		rest := a.rest
		a.rest = nil
		_, err := a.file.Write(append(rest, p...))
		return len(p), err
	}
	a.rest = append(a.rest, p...)
	end := bytes.LastIndexByte(a.rest, '\n') + 1
	if end == 0 {
		return len(p), nil
	}
	err := s.redraw(func() error {
		_, err := a.file.Write(a.rest[:end])
		return err
	})
	a.rest = bytes.Clone(a.rest[end:])
	return len(p), err
}

// redraw removes the lines, prints what belongs above them, and draws them again.
func (s *Screen) redraw(print func() error) error {
	width, height := s.size()
	var lines []string
	if s.draw != nil {
		lines = s.draw(width, height, s.colour)
	}
	var out strings.Builder
	rows := s.rows(width)
	up := fmt.Sprintf("\x1b[%dA", rows)
	if rows > 0 {
		out.WriteString(up)
		if print != nil || len(lines) == 0 {
			// Row by row: tmux would keep a copy of a screen that is cleared as a whole.
			out.WriteString(strings.Repeat("\x1b[2K\n", rows) + up)
		}
	}
	if print != nil {
		if _, err := io.WriteString(s.out, out.String()); err != nil {
			return err
		}
		out.Reset()
		if err := print(); err != nil {
			return err
		}
	}
	for _, line := range lines {
		out.WriteString(line + "\x1b[K\n")
	}
	if len(lines) > 0 {
		out.WriteString("\x1b[J")
	}
	s.drawn, s.width = lines, width
	_, err := io.WriteString(s.out, out.String())
	return err
}

// rows returns how many terminal rows the drawn lines take. If the terminal has become narrower, it has wrapped them.
func (s *Screen) rows(width int) (rows int) {
	for _, line := range s.drawn {
		rows += max(1, (displayWidth(line)+width-1)/width)
	}
	return rows
}
