package kernelnet

import (
	"encoding/binary"
	"encoding/json"
	"os"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/transport"
)

// Log is what one side, the client or the server, has seen in a run. The two send each other numbered messages.
type Log struct {
	Refused []int                 // the numbers of this side's messages for which Send has failed
	Arrived map[int]time.Duration // when each of the peer's messages arrived, by number
	Delay   time.Duration         // the longest time by which a sleep has ended late
}

// Fate is what has become of a message.
type Fate string

// The fates.
const (
	Arrived Fate = "arrives"
	Refused Fate = "is refused" // Its sender has no connection.
	Lost    Fate = "is lost"
)

// Program is the client or the server of a run. The same code runs on the kernel's network and in the simulators.
type Program struct {
	Schedule
	Side       Side
	ServerHost string
	Start      time.Time // by the wall clock
}

// Run sends and receives the numbered messages, and returns when the schedule ends.
func (p Program) Run(env core.Env) (log Log, err error) {
	const port = ":7000"
	start := env.Now().Add(p.Start.Sub(env.Wall()))
	sleepUntil := func(at time.Duration) {
		_ = env.Sleep(env.Context(), at-env.Now().Sub(start)) // Nothing stops the node.
		log.Delay = max(log.Delay, env.Now().Sub(start)-at)
	}
	sleepUntil(p.Listens[p.Side]) // the time at which this side begins to listen
	endpoint, err := env.Listen("tcp", port)
	if err != nil {
		return log, err
	}
	// That moment has passed, so this only records in log.Delay how late the endpoint has started.
	sleepUntil(p.Listens[p.Side])
	log.Arrived = map[int]time.Duration{}
	running, stop := env.WithTimeout(env.Context(), p.Ends-p.Listens[p.Side])
	defer stop()
	received := env.NewSignal()
	env.Go("receiver", func() {
		defer received.Notify()
		for {
			_, m, err := endpoint.Recv(running)
			if err != nil {
				return
			}
			log.Arrived[int(binary.BigEndian.Uint16(m.Body))] = env.Now().Sub(start)
		}
	})
	peer := core.Address([...]string{Client: p.ServerHost + port, Server: Client.String()}[p.Side])
	for n := range p.Messages[p.Side] {
		sleepUntil(p.Begins[p.Side] + time.Duration(n)*p.Interval[p.Side])
		ctx, cancel := env.WithTimeout(running, p.Interval[p.Side]/2)
		if endpoint.Send(ctx, peer, core.Message{Body: binary.BigEndian.AppendUint16(nil, uint16(n))}) != nil {
			log.Refused = append(log.Refused, n)
		}
		cancel()
	}
	err = received.Wait(env.Context(), core.Forever)
	return log, err
}

// RunOnTransport takes a Program as JSON, runs it on a real node, and prints its Log as JSON.
func RunOnTransport(encoded string) error {
	var p Program
	if err := json.Unmarshal([]byte(encoded), &p); err != nil {
		return err
	}
	config := transport.Config{Name: p.Side.String(), KeepAlive: p.KeepAlive, HandshakeTimeout: p.KeepAlive}
	node, err := transport.New(config)
	if err != nil {
		return err
	}
	defer node.Kill()
	log, err := p.Run(node.Env())
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(log)
}
