package main

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestReadsAreLinearizable(t *testing.T) { checkRegister(t, "-reads=barrier") }

// These two fail: a deposed leader serves stale reads.
func TestReadsByLease(t *testing.T)      { checkRegister(t, "-reads=lease") }
func TestReadsByLeaderFlag(t *testing.T) { checkRegister(t, "-reads=flag") }

// checkRegister treats the last entry of the list as the value of a register.
func checkRegister(t *testing.T, reads string) {
	c := cluster.New(t)
	c.UseRealisticNetwork()
	c.CheckRegister(cluster.Register{
		Servers: startServers(c, reads),
		Faults:  []cluster.Fault{cluster.Partitions, cluster.Holds},
		Write: func(ctx context.Context, server string, value int) error {
			_, err := ask(ctx, server, http.MethodPost, strconv.Itoa(value)) // ask sends an HTTP request
			return err
		},
		Read: func(ctx context.Context, server string) (int, error) {
			list, err := ask(ctx, server, http.MethodGet, "")
			if err != nil {
				return 0, err
			}
			entries := strings.Fields("0\n" + list)
			return strconv.Atoi(entries[len(entries)-1])
		},
	})
}
