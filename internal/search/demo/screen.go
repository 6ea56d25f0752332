package demo

import (
	"fmt"
	"io"
	"math"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
)

const (
	columns = 80
	indent  = "   " // for the lines of a step

	// logEvery is how often progress is printed where a line cannot be rewritten.
	logEvery = 5 * time.Second
)

// ANSI styles.
const (
	plain  = ""
	bold   = "1"
	faint  = "2"
	red    = "31"
	green  = "32"
	yellow = "33"
)

// Screen prints the demo, which consists of numbered steps, in 80 columns. It is used by one goroutine.
type Screen struct {
	Out      io.Writer
	Terminal bool // Out is a terminal: progress rewrites its line
	Color    bool

	showsProgress bool      // the last line is to be rewritten
	lastPrinted   time.Time // zero before the first line
}

// width returns the number of columns for the lines of a step.
func (s *Screen) width() int { return columns - len(indent) }

func (s *Screen) styled(style, text string) string {
	if !s.Color || style == plain {
		return text
	}
	return "\x1b[" + style + "m" + text + "\x1b[0m"
}

func (s *Screen) line(text string) {
	s.clearProgress()
	s.lastPrinted = time.Now()
	fmt.Fprintln(s.Out, text)
}

func (s *Screen) title(text string) { s.line(s.styled(bold, text)) }

// step begins a step: its name, and a few words about it.
func (s *Screen) step(n int, name, about string) {
	s.line("")
	s.line(s.styled(bold, fmt.Sprintf("%d. %s", n, name)) + "  " + s.styled(faint, about))
}

// text prints sentences of a step.
func (s *Screen) text(text string) {
	for _, line := range fold(text, s.width()) {
		s.line(indent + line)
	}
}

func (s *Screen) passed(text string) { s.line(indent + s.styled(green, text)) }

func (s *Screen) note(text string) { s.line(s.styled(faint, text)) }

func (s *Screen) result(label, path string) { s.line(label + " " + s.styled(bold, path)) }

// command prints a command so that it can be pasted into a shell.
func (s *Screen) command(label, command string) {
	s.line(label)
	s.line(indent + strings.Join(fold(command, s.width()-len(indent+` \`)), " \\\n"+indent+indent))
}

// report prints the summary of a failure. It highlights the first line, the event at which the failure shows (marked
// "!"), and the choices that lead to it (marked ">").
func (s *Screen) report(text string) {
	for i, line := range strings.Split(strings.TrimSuffix(text, "\n"), "\n") {
		style := plain
		switch {
		case i == 0 || strings.HasPrefix(line, "!"):
			style = red
		case strings.HasPrefix(line, ">"):
			style = yellow
		}
		s.line(indent + s.styled(style, line))
	}
}

// change prints changed lines, without the indentation that they share.
func (s *Screen) change(c change) {
	s.line(indent + s.styled(faint, fmt.Sprintf("%s:%d", c.file, c.line)))
	shared := math.MaxInt
	for _, l := range c.lines {
		if l.text != "" {
			shared = min(shared, len(l.text)-len(strings.TrimLeft(l.text, "\t")))
		}
	}
	styles := map[byte]string{'-': red, '+': green}
	for _, l := range c.lines {
		text := string(l.op) + " " + strings.ReplaceAll(l.text[min(shared, len(l.text)):], "\t", "  ")
		s.line(strings.TrimRight(indent+s.styled(styles[l.op], textfmt.Clip(text, s.width())), " "))
	}
}

// progress shows how far a step is. The next line replaces it.
func (s *Screen) progress(text string) {
	switch {
	case s.Terminal:
		fmt.Fprint(s.Out, "\r\x1b[K"+indent+s.styled(faint, text))
		s.showsProgress = true
	case time.Since(s.lastPrinted) >= logEvery:
		s.line(indent + "(" + text + ")")
	}
}

func (s *Screen) clearProgress() {
	if s.showsProgress {
		fmt.Fprint(s.Out, "\r\x1b[K")
		s.showsProgress = false
	}
}

// showProgressWhile shows a text and the elapsed time until work returns. work must not use the screen.
func (s *Screen) showProgressWhile(text string, work func() error) error {
	done := make(chan error, 1)
	go func() { done <- work() }()
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	began := time.Now()
	for {
		s.progress(fmt.Sprintf("%s, %v", text, time.Since(began).Round(time.Second)))
		select {
		case err := <-done:
			return err
		case <-ticker.C:
		}
	}
}

// fold breaks a text into lines of at most the given width. A longer word gets a line of its own.
func fold(text string, width int) []string {
	var lines []string
	for _, word := range strings.Fields(text) {
		last := len(lines) - 1
		if last >= 0 && utf8.RuneCountInString(lines[last]+" "+word) <= width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}
