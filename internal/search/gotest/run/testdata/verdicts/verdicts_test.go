package verdicts

import (
	"fmt"
	"log"
	"os"
	"sync"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	fmt.Println("TestOnlyPrinted")
	m.Run()
	if os.Getenv("VERDICTS_IGNORE") != "" {
		os.Exit(0)
	}
}

func TestLogInCleanup(t *testing.T) {
	t.Cleanup(func() { t.Log("server stopped") })
	t.Log("server started")
	t.Fatal("the balance is 10\nwant 20") // balance
}

func TestFirstOfTwoErrors(t *testing.T) {
	t.Run("inner", func(t *testing.T) {
		t.Error("first") // first
	})
	t.Error("second")
}

func printEverything() {
	const stack = "\n\ngoroutine 7 [running]:\nexample.com/verdicts.send(0x1)\n\t/elsewhere/queue.go:1 +0x1\n"
	for _, text := range []string{
		"panic: recovered", "fatal error: none", "==================\nWARNING: DATA RACE", "found unexpected goroutines",
		"panic: deadlock: all goroutines in bubble are blocked", "windtunnel: this test needs a cluster",
		`windtunnel: broken invariant "x" at 1: "y"`, "\nwindtunnel ops: check \"TestX\"", "--- SKIP: TestX",
		"windtunnel: goroutines that the test has left behind:", "    other_test.go:1: printed",
	} {
		fmt.Println(text + stack)
		println(text + stack)
	}
}

func TestPrintsAndPasses(*testing.T) { printEverything() }

func TestPrintsAndFails(t *testing.T) {
	defer printEverything()
	t.Error("wrong") // wrong
}

func TestPrintsAndPanics(*testing.T) {
	printEverything()
	closed := make(chan int)
	close(closed)
	send(closed)
}

func TestErrorThenDeadlock(t *testing.T) {
	t.Error("never added") // added
	send(nil)
}

func TestErrorThenOwnCrash(t *testing.T) {
	var missing *int
	t.Error("it is missing") // missing
	*missing = 1
}

func TestErrorThenCrashOfTheProgram(t *testing.T) {
	t.Error("too early")
	closed := make(chan int)
	close(closed)
	send(closed)
}

func TestDeadlock(*testing.T) { send(nil) }

func TestPanicThenDeadlock(*testing.T) {
	defer send(nil)
	panic("lost")
}

func TestFatalError(*testing.T) {
	new(sync.Mutex).Unlock() // unlock
}

func TestExit(*testing.T) {
	log.Fatal("no licence") // exit
}

func TestExitWithZero(*testing.T) { os.Exit(0) }

func TestFailWithoutMessage(t *testing.T) {
	t.Log("logged before")
	t.Fail() // fail
}

func marked(t *testing.T) {
	t.Helper()
	t.Error("by a helper")
}

func TestHelper(t *testing.T) {
	marked(t) // marked
}

func unmarked(t *testing.T) {
	t.Error("by a helper") // inner
}

func TestHelperWithoutMark(t *testing.T) {
	unmarked(t) // outer
}

func TestMockFails(*testing.T) { new(testing.T).Fail() }

func TestLeaks(*testing.T) { go send(nil) }

func TestSkips(t *testing.T) { t.Skip("DATABASE_URL is not set") }

func TestAllSubtestsSkip(t *testing.T) {
	t.Run("a", func(t *testing.T) { t.SkipNow() })
}

func TestOneSubtestSkips(t *testing.T) {
	t.Run("a", func(t *testing.T) { t.SkipNow() })
	t.Run("b", func(*testing.T) {})
}

func TestFailsWithoutDelays(t *testing.T) {
	done := make(chan int)
	go close(done)
	select {
	case <-done:
	default:
		t.Error("not yet") // racy
	}
}

func TestSleepsAndLeaks(*testing.T) {
	go send(nil)
	time.Sleep(time.Second)
}
