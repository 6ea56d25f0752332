package live

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// terminal interprets what a Screen writes: text, line ends, and the escape sequences that move the cursor up, clear a
// line, clear the rest of a line, and clear everything below.
type terminal struct {
	rows []string
	row  int
}

// shown returns the rows above the cursor.
func (t *terminal) shown() []string {
	for _, below := range t.rows[t.row:] {
		if below != "" {
			return append(t.rows[:t.row:t.row], "below the cursor: "+below)
		}
	}
	return t.rows[:t.row]
}

func (t *terminal) Write(p []byte) (int, error) {
	s := string(p)
	for s != "" {
		var up int
		switch {
		case strings.HasPrefix(s, "\x1b[J"):
			t.rows = t.rows[:t.row]
			s = s[3:]
		case strings.HasPrefix(s, "\x1b[2K"):
			t.rows[t.row] = ""
			s = s[4:]
		case strings.HasPrefix(s, "\x1b["):
			if _, err := fmt.Sscanf(s, "\x1b[%dA", &up); err != nil {
				return 0, err
			}
			t.row -= up
			s = s[strings.Index(s, "A")+1:]
		default:
			line, rest, _ := strings.Cut(s, "\n")
			if t.row == len(t.rows) {
				t.rows = append(t.rows, "")
			}
			if cleared, whole := strings.CutSuffix(line, "\x1b[K"); whole {
				t.rows[t.row] = cleared
			} else {
				t.rows[t.row] = line + t.rows[t.row][min(len(line), len(t.rows[t.row])):]
			}
			t.row++
			s = rest
		}
	}
	return len(p), nil
}

func TestMessagesStayAboveTheView(t *testing.T) {
	out := &terminal{}
	s := &Screen{out: out, size: func() (int, int) { return 80, 24 }}
	messages := s.Above(out)
	show := func(lines ...string) { s.Show(func(int, int, bool) []string { return lines }) }

	fmt.Fprintln(messages, "starting")
	show("view 1", "second line")
	fmt.Fprint(messages, "a worker ")
	require.Equal(t, []string{"starting", "view 1", "second line"}, out.shown(), "a partial line is not shown")
	fmt.Fprint(messages, "was lost\nand one ")
	show("view 2")
	require.Equal(t, []string{"starting", "a worker was lost", "view 2"}, out.shown())
	s.Close()
	fmt.Fprintln(messages, "more")
	show("too late")
	require.Equal(t, []string{"starting", "a worker was lost", "and one more"}, out.shown())
}

// A terminal that becomes narrower wraps the lines, so that they take more rows.
func TestViewIsRemovedAfterItWasWrapped(t *testing.T) {
	out := &terminal{}
	width := 80
	s := &Screen{out: out, size: func() (int, int) { return width, 24 }}
	s.Show(func(width, _ int, _ bool) []string { return []string{strings.Repeat("x", width-1)} })
	out.rows, out.row = []string{strings.Repeat("x", 40), strings.Repeat("x", 39)}, 2
	width = 40
	s.Resized()
	require.Equal(t, []string{strings.Repeat("x", 39)}, out.shown())
}
