package growth

import (
	"io"
	"net/http"
	"os"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func gateRows() []row {
	return []row{
		{"gate/jobs", 10, func(s *sample) {
			gate, _ := s.gateAfterJobs()
			gate.stop().measure(0)
			for _, action := range []string{"inspect", "verify", "compact"} {
				s.windtunnel("ledger", action, "data").measure(0)
			}
		}},
		{"page/jobs", 10, func(s *sample) {
			gate, address := s.gateAfterJobs()
			before, web := gate.cpuTime(), gate.await(`http://(127\.0\.0\.1:\d+)\D`)
			for range 20 {
				for _, page := range []string{"/", "/results", "/metrics"} {
					s.get("http://" + web + page)
				}
			}
			s.windtunnel("list", "--gate", address, "--limit=1000").measure(0)
			s.windtunnel("results", "--gate", address, "--limit=1000").measure(0)
			gate.stop().measure(0)
			s.cost.cpu -= before
		}},
	}
}

// gateAfterJobs returns a gate and its address. It has queued n jobs, run them, and kept their results.
func (s *sample) gateAfterJobs() (gate *process, address string) {
	const listen = "--listen=127.0.0.1:0"
	gate = s.windtunnel("gate", listen, "--data=data", "--results=results", "--web=127.0.0.1:0")
	address = gate.address()
	manager := s.windtunnel("manager", listen, "--datacenter=a", "--gate", address)
	s.writeText("job.yaml", s.jobHead()+oneRequest+"share_target: true\nworkflows: [{name: a}]")
	worker := s.windtunnel("worker", "--name=w", "--cores=4", "--manager", manager.address())
	s.windtunnel("run", "job.yaml", "--gate", address).exits(completed...) // The worker has registered.
	for range s.n {
		s.windtunnel("run", "job.yaml", "--gate", address, "--detach").exits(0)
	}
	s.windtunnel("run", "job.yaml", "--gate", address).exits(completed...)
	worker.stop().exits(0)
	manager.stop().exits(0)
	return gate, address
}

func (p *process) stop() *process {
	require.NoError(p.sample, p.Process.Signal(os.Interrupt))
	return p
}

// cpuTime returns the CPU time of a running process, by the clock that clock_getcpuclockid(3) returns.
func (p *process) cpuTime() time.Duration {
	var used unix.Timespec
	require.NoError(p.sample, unix.ClockGettime(int32(^p.Process.Pid<<3|2), &used))
	return time.Duration(used.Nano())
}

func (s *sample) get(url string) {
	request, err := http.NewRequestWithContext(s.ctx, http.MethodGet, url, nil)
	require.NoError(s, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(s, err)
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	require.NoError(s, err)
	require.Equal(s, http.StatusOK, response.StatusCode, url)
}
