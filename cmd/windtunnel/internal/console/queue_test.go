package console

import (
	"errors"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestQueuedOutputWaitsForNoReaderAndKeepsItsOrder(t *testing.T) {
	reader, pipe := io.Pipe()
	c := &Console{Out: pipe, Err: pipe}
	c.QueueOutput()
	c.Printf("progress\n")
	c.Problem(errors.New("a problem"))
	c.StopDropping() // from here on, text is never dropped, even if the queue is full
	go func() {
		c.Flush()
		pipe.Close()
	}()
	text, err := io.ReadAll(reader)
	require.NoError(t, err)
	require.Equal(t, "progress\nwindtunnel: a problem\n", string(text))
}
