package tried

import (
	"context"
	"testing"
	"time"

	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/ThreeDotsLabs/watermill/pubsub/gochannel"
	eventbus "github.com/asaskevich/EventBus"
	"github.com/benbjohnson/clock"
	"github.com/cskr/pubsub/v2"
	"github.com/dustin/go-broadcast"
	"github.com/go-co-op/gocron/v2"
	"github.com/oklog/run"
	"github.com/reugn/go-quartz/quartz"
	"github.com/robfig/cron/v3"

	"github.com/windtunnel/windtunnel/sim/ops"
)

// Each test of this file runs ops.Check on an event bus, a scheduler or a similar type of a public module. ops.Check
// calls the listed methods concurrently, and looks for bugs. An operation in ops.Last is the final call of its
// goroutine, and an operation in ops.End is called when all goroutines have returned. Both are called at most once.
func TestEventBus(t *testing.T) {
	handler := func() {}
	ops.Check(t, eventbus.New,
		ops.Named("Subscribe", func(b eventbus.Bus, topic string) error { return b.Subscribe(topic, handler) }),
		ops.Named("SubscribeOnce", func(b eventbus.Bus, topic string) error { return b.SubscribeOnce(topic, handler) }),
		ops.Named("SubscribeAsync", func(b eventbus.Bus, topic string) error {
			return b.SubscribeAsync(topic, handler, true)
		}),
		ops.Named("Unsubscribe", func(b eventbus.Bus, topic string) error { return b.Unsubscribe(topic, handler) }),
		ops.Named("Publish", func(b eventbus.Bus, topic string) { b.Publish(topic) }),
		eventbus.Bus.HasCallback, eventbus.Bus.WaitAsync)
}

func TestPubSub(t *testing.T) {
	type hub = pubsub.PubSub[string, int]
	ops.Check(t, func() *hub { return pubsub.New[string, int](1) }, (*hub).Sub, (*hub).TryPub,
		ops.Named("Unsub", func(h *hub, c chan int) { h.Unsub(c) }), (*hub).Close, ops.Last((*hub).Shutdown))
}

func TestBroadcaster(t *testing.T) {
	type hub = broadcast.Broadcaster
	ops.Check(t, func() hub { return broadcast.NewBroadcaster(2) }, hub.Register, hub.Unregister, hub.Submit,
		ops.Last(hub.Close))
}

func TestGoChannel(t *testing.T) {
	type hub = gochannel.GoChannel
	ops.Check(t, func() *hub {
		return gochannel.NewGoChannel(gochannel.Config{OutputChannelBuffer: 2}, watermill.NopLogger{})
	},
		ops.Named("Publish", func(h *hub, topic string) error {
			return h.Publish(topic, message.NewMessage("1", nil))
		}),
		ops.Named("Subscribe", func(h *hub, ctx context.Context, topic string) error {
			messages, err := h.Subscribe(ctx, topic)
			if err == nil {
				go func() {
					for m := range messages {
						m.Ack()
					}
				}()
			}
			return err
		}),
		ops.Last((*hub).Close))
}

func TestCron(t *testing.T) {
	type table = cron.Cron
	ops.Check(t, func() *table { return cron.New() },
		ops.Named("Add", func(c *table) { _, _ = c.AddFunc("@every 1s", func() {}) }), (*table).Entries,
		(*table).Remove,
		(*table).Start, (*table).Stop, ops.Last(ops.Named("Close", func(c *table) { <-c.Stop().Done() })))
}

func TestGocron(t *testing.T) {
	type scheduler = gocron.Scheduler
	ops.Check(t, func() scheduler {
		s, err := gocron.NewScheduler()
		if err != nil {
			t.Fatal(err)
		}
		return s
	},
		ops.Named("NewJob", func(s scheduler) error {
			_, err := s.NewJob(gocron.DurationJob(time.Second), gocron.NewTask(func() {}))
			return err
		}),
		ops.Named("Jobs", func(s scheduler) int { return len(s.Jobs()) }), scheduler.Start, scheduler.StopJobs,
		ops.Last(scheduler.Shutdown))
}

func TestQuartz(t *testing.T) {
	type scheduler = quartz.StdScheduler
	ops.Check(t, func() *scheduler {
		s, err := quartz.NewStdScheduler()
		if err != nil {
			t.Fatal(err)
		}
		return s.(*scheduler)
	},
		(*scheduler).Start, (*scheduler).IsStarted, (*scheduler).Clear, (*scheduler).Stop,
		ops.Last(ops.Named("Close", func(s *scheduler) { s.Stop(); s.Wait(context.Background()) })))
}

func TestMockClock(t *testing.T) {
	type mock = clock.Mock
	ops.Check(t, clock.NewMock, (*mock).Add, (*mock).After, (*mock).Now, (*mock).Timer, (*clock.Timer).Stop,
		(*clock.Timer).Reset, (*mock).Ticker, (*clock.Ticker).Stop, (*clock.Ticker).Reset)
}

func TestRunGroup(t *testing.T) {
	ops.Check(t, func() *run.Group { return &run.Group{} }, ops.Named("Add", func(g *run.Group) {
		done := make(chan struct{})
		g.Add(func() error { <-done; return nil }, func(error) { close(done) })
	}), ops.End((*run.Group).Run))
}
