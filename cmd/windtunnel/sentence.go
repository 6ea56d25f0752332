package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/transport"
)

// sentence is an error as one sentence for the user. It wraps the original, whose text names every layer that it
// passed.
type sentence struct {
	text string
	err  error
}

func (e *sentence) Error() string { return e.text }

func (e *sentence) Unwrap() error { return e.err }

// gateFailure returns err as a sentence about the gate.
func gateFailure(gate core.Address, err error) error {
	var (
		unreachable *core.UnreachableError
		remote      *rpc.RemoteError
		known       *sentence
		text        string
	)
	switch {
	case err == nil, errors.As(err, &known):
		return err
	case errors.As(err, &remote) && remote.Code == rpc.NotFound:
		text = fmt.Sprintf("the gate at %s has no such job: it forgets a job some time after its end "+
			"(gate --retention), and when it restarts", gate)
	case errors.As(err, &remote) && remote.Code == rpc.StandBy && strings.Contains(string(gate), ","):
		text = fmt.Sprintf("none of the gates at %s leads: the logs of the gates say whether etcd answers, "+
			"for which a majority of its members must run", gate)
	case errors.As(err, &remote) && remote.Code == rpc.StandBy:
		text = fmt.Sprintf("the gate at %s stands by, and %s: give --gate the addresses of all gates", gate,
			remote.Detail)
	case errors.As(err, &remote):
		text = fmt.Sprintf("the gate at %s refused: %s", gate, remote.Detail)
	case errors.As(err, &unreachable):
		text = fmt.Sprintf("no gate at %s: %s", gate, unreachable.Reason)
		if strings.Contains(unreachable.Reason, transport.NeedsCertificate) {
			text = fmt.Sprintf("the gate at %s accepts only clients with a certificate: get one with --join TOKEN "+
				"(docs/operating/security.md)", gate)
		}
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, core.ErrElapsed):
		text = fmt.Sprintf("no answer from the gate at %s", gate)
	case errors.Is(err, client.ErrNotFinished):
		text = fmt.Sprintf("the gate at %s was restarted and has lost the job", gate)
	default:
		return err
	}
	return &sentence{text, err}
}

// withoutCall returns a network error without the name of the system call: "connection refused".
func withoutCall(err error) error {
	var call *os.SyscallError
	if errors.As(err, &call) {
		return call.Err
	}
	return err
}

// checkAddress returns an error if a flag's value is not an address that can be dialed or, with port 0, listened
// on.
func checkAddress(flag, value string) error {
	host, port, err := net.SplitHostPort(value)
	if err == nil && !strings.Contains(host, "/") {
		if _, err = strconv.ParseUint(port, 10, 16); err == nil {
			return nil
		}
	}
	return fmt.Errorf("%s is %q, must be HOST:PORT, such as 127.0.0.1:7400", flag, value)
}

// checkAddresses checks a flag that takes one or more addresses, each once.
func checkAddresses(flag string, values []string) error {
	if len(values) == 0 {
		return checkAddress(flag, "")
	}
	for i, value := range values {
		if err := checkAddress(flag, value); err != nil {
			return err
		}
		if slices.Contains(values[:i], value) {
			return fmt.Errorf("%s has %s twice", flag, value)
		}
	}
	return nil
}

// startFailure returns why a node did not start, in one sentence. Without an error of the network, a flag has a value
// out of its bounds.
func startFailure(err error) error {
	var network *net.OpError
	if !errors.As(err, &network) {
		return &exit{exitcode.Usage, err}
	}
	if network.Op == "listen" {
		err = &sentence{fmt.Sprintf("cannot listen on %v: %v", network.Addr, withoutCall(network.Err)), err}
	}
	return &exit{exitcode.NotStarted, err}
}
