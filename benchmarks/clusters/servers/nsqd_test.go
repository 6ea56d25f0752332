package servers

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/nsqio/go-nsq"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestNsqd(t *testing.T)            { nsqd(t, "-sync-every=1") }
func TestNsqdWithoutSync(t *testing.T) { nsqd(t) }

// nsqd checks a single nsqd server, because nsqd has no replication. All messages go through its files.
func nsqd(t *testing.T, args ...string) {
	c := cluster.New(t)
	n := c.Start("a", "github.com/nsqio/nsq/apps/nsqd",
		append(args, "-data-path=/", "-mem-queue-size=0", "-log-level=warn")...)
	// keepsWrites checks that each acknowledged write survives power cuts and partitions.
	keepsWrites(t, c, []*cluster.Node{n}, service{
		prepare: func(ctx context.Context) error { return post(ctx, "/topic/create?topic=writes", "") },
		write:   func(ctx context.Context, text string) error { return post(ctx, "/pub?topic=writes", text) },
		read:    consume,
	})
}

func post(ctx context.Context, path, body string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://a:4151"+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("POST %s: %s", path, answer.Status)
	}
	return nil
}

// consume returns the messages that arrive until ctx ends.
func consume(ctx context.Context) (texts []string, err error) {
	consumer, err := nsq.NewConsumer("writes", "test", nsq.NewConfig())
	if err != nil {
		return nil, err
	}
	consumer.SetLoggerLevel(nsq.LogLevelError)
	consumer.AddHandler(nsq.HandlerFunc(func(m *nsq.Message) error {
		texts = append(texts, string(m.Body))
		return nil
	}))
	if err = consumer.ConnectToNSQD("a:4150"); err == nil {
		<-ctx.Done()
	}
	consumer.Stop()
	<-consumer.StopChan
	return texts, err
}
