package programs

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"runtime"
	"sync/atomic"
	"testing"
	"time"
)

// Goroutines and tickers of package initialisation, and a server that TestMain starts, are part of the test.
var (
	requests = make(chan chan int)
	ticks    atomic.Int64
	address  string

	atStart int // the number of goroutines before the first test
)

func init() {
	go func() {
		for n := 1; ; n++ {
			answer := <-requests
			answer <- n
		}
	}()
	ticker := time.NewTicker(time.Minute)
	go func() {
		for range ticker.C {
			ticks.Add(1)
		}
	}()
}

func TestMain(m *testing.M) {
	atStart = runtime.NumGoroutine()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	address = listener.Addr().String()
	go http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, "hello") }))
	code := m.Run()
	listener.Close()
	os.Exit(code)
}

// Some packages count goroutines after their tests. There are as many as with go test: the one that runs TestMain, and
// here three of initialisation.
func TestCountsGoroutines(t *testing.T) {
	if atStart != 4 {
		t.Error(atStart, "goroutines at the start")
	}
	profile := make([]runtime.StackRecord, 100)
	before := runtime.NumGoroutine() // without a schedule, the goroutines of earlier tests may still be ending
	n, _ := runtime.GoroutineProfile(profile)
	if after := runtime.NumGoroutine(); n < min(before, after) || n > max(before, after) || profile[n-1].Stack0[0] == 0 {
		t.Error(n, "goroutines in the profile, but there were", before, "and are", after)
	}
}

func TestGoroutinesOfInitialisation(t *testing.T) {
	before := ticks.Load()
	time.Sleep(time.Hour)
	if n := ticks.Load() - before; n < 59 || n > 61 {
		t.Fatal(n, "ticks")
	}
	answer := make(chan int)
	for i := range 3 {
		requests <- answer
		if n := <-answer; n != i+1 {
			t.Fatal(n)
		}
	}
	response, err := http.Get("http://" + address)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if body, err := io.ReadAll(response.Body); err != nil || string(body) != "hello" {
		t.Fatalf("%q %v", body, err)
	}
}
