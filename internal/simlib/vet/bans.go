package vet

import (
	"slices"
	"strings"
)

// A ban is a symbol or import whose results no seed reproduces.
type ban struct {
	symbol  string // as go doc names it; "path.*" is every function and variable of a package
	instead string // what to use instead
	why     reason
}

func (b ban) usedAs(symbol string) violation { return newViolation(symbol, b.instead, b.why) }

func (b ban) importedAs(path string) violation {
	v := b.usedAs("import " + path)
	v.what, v.declared, v.imported = path, path[strings.LastIndexByte(path, '/')+1:], true
	return v
}

// clientTimeout is the only field that is banned.
const clientTimeout = "net/http.Client.Timeout"

const onceInstead = "core.Latch, or do it at boot"

const (
	reasonClock      reason = "the machine's clock is not the World's"
	reasonTimers     reason = "timers of the machine fire outside the schedule"
	reasonCancel     reason = "only a context of the Env ends at a moment that the schedule decides"
	reasonScheduler  reason = "the Go scheduler decides who runs, not the schedule"
	reasonRandomness reason = "the seed does not decide it"
	reasonMachine    reason = "it reaches the machine, which differs from run to run"
	reasonCollector  reason = "it depends on when the garbage collector runs"
	reasonUnstable   reason = "its output is unstable on purpose"
	reasonLock       reason = "a lock that the scheduler cannot see hangs the World"
	reasonWait       reason = "a wait that the scheduler cannot see hangs the World"
	reasonCoroutine  reason = "it starts a coroutine that is no task of the World"
	reasonShared     reason = "it is shared by every World of the process"
	reasonAddresses  reason = "addresses differ from run to run"
	reasonTypeIDs    reason = "its type ids depend on what the process encoded before"
	reasonOutput     reason = "output of a node belongs to that node, with its virtual time"
)

// bannedSymbols returns the banned functions, methods, types and variables.
func bannedSymbols() []ban {
	return slices.Concat(clocks(), cancellations(), blocking(), randomnessAndRuntime(), inputAndOutput(), web(),
		libraryBans())
}

func clocks() []ban {
	return []ban{
		{"time.Now", "env.Now (monotonic) or env.Wall", reasonClock},
		{"time.Since", "env.Now and Instant.Sub", reasonClock},
		{"time.Until", "env.Now and Instant.Sub", reasonClock},
		{"time.Sleep", "env.Sleep", reasonTimers},
		{"time.After", "Signal.Wait with a duration", reasonTimers},
		{"time.Tick", "a loop around env.Sleep", reasonTimers},
		{"time.AfterFunc", "env.Go with env.Sleep", reasonTimers},
		{"time.NewTimer", "Signal.Wait with a duration", reasonTimers},
		{"time.NewTicker", "a loop around env.Sleep", reasonTimers},
		{"time.Timer", "Signal.Wait with a duration", reasonTimers},
		{"time.Ticker", "a loop around env.Sleep", reasonTimers},
		{"time.Local", "time.UTC", reasonMachine},
		{"time.LoadLocation", "time.FixedZone", reasonMachine},
		{"(time.Time).Local", "Time.UTC", reasonMachine},
	}
}

func cancellations() []ban {
	return []ban{
		{"context.WithCancel", "env.WithCancel", reasonCancel},
		{"context.WithCancelCause", "env.WithCancel", reasonCancel},
		{"context.WithTimeout", "env.WithTimeout", reasonCancel},
		{"context.WithTimeoutCause", "env.WithTimeout", reasonCancel},
		{"context.WithDeadline", "env.WithTimeout", reasonCancel},
		{"context.WithDeadlineCause", "env.WithTimeout", reasonCancel},
		{"context.AfterFunc", "a task that waits under the context", reasonScheduler},
	}
}

func blocking() []ban {
	return []ban{
		{"sync.Mutex", "env.NewLocker, or one owner task", reasonLock},
		{"(*sync.Mutex).Lock", "env.NewLocker, or one owner task", reasonLock},
		{"sync.RWMutex", "env.NewLocker, or an immutable snapshot", reasonLock},
		{"sync.WaitGroup", "core.Group", reasonWait},
		{"sync.Cond", "env.NewSignal", reasonWait},
		{"sync.NewCond", "env.NewSignal", reasonWait},
		{"sync.Once", onceInstead, reasonWait},
		{"sync.OnceFunc", onceInstead, reasonWait},
		{"sync.OnceValue", onceInstead, reasonWait},
		{"sync.OnceValues", onceInstead, reasonWait},
		{"sync.Map", "a map with one owner task, or under env.NewLocker", reasonMapOrder},
		{"sync.Pool", "a free list of your own", reasonCollector},
	}
}

func randomnessAndRuntime() []ban {
	return []ban{
		{"math/rand.*", "env.Rand", reasonRandomness},
		{"math/rand/v2.*", "env.Rand", reasonRandomness},
		{"runtime.SetFinalizer", "an explicit Close", reasonCollector},
		{"runtime.AddCleanup", "an explicit Close", reasonCollector},
		{"runtime.NumGoroutine", "nothing: count what you start", reasonMachine},
		{"runtime.NumCPU", "configuration", reasonMachine},
		{"runtime.GOMAXPROCS", "configuration", reasonMachine},
		{"runtime.Gosched", "env.Yield", reasonScheduler},
		{"runtime.Goexit", "return", "only the task wrapper may end a task"},
		{"runtime.GC", "nothing", reasonCollector},
		{"runtime.ReadMemStats", "nothing", reasonCollector},
		{"unsafe.Pointer", "an id", reasonAddresses},
		{"iter.Pull", "a plain range over the sequence", reasonCoroutine},
		{"iter.Pull2", "a plain range over the sequence", reasonCoroutine},
		{"(reflect.Value).MapRange", "sorted keys", reasonMapOrder},
		{"(reflect.Value).MapKeys", "sorted keys", reasonMapOrder},
	}
}

func inputAndOutput() []ban {
	return []ban{
		{"net.*", "env.Listen", reasonMachine},
		{"fmt.Print", "env.Log", reasonOutput},
		{"fmt.Println", "env.Log", reasonOutput},
		{"fmt.Printf", "env.Log", reasonOutput},
		{"log/slog.Default", "env.Log", reasonOutput},
		{"log/slog.SetDefault", "env.Log", reasonOutput},
		{"log/slog.Debug", "env.Log", reasonOutput},
		{"log/slog.Info", "env.Log", reasonOutput},
		{"log/slog.Warn", "env.Log", reasonOutput},
		{"log/slog.Error", "env.Log", reasonOutput},
		{"log/slog.DebugContext", "env.Log", reasonOutput},
		{"log/slog.InfoContext", "env.Log", reasonOutput},
		{"log/slog.WarnContext", "env.Log", reasonOutput},
		{"log/slog.ErrorContext", "env.Log", reasonOutput},
		{"google.golang.org/protobuf/proto.Marshal", "core/wire, or MarshalOptions.Deterministic", reasonUnstable},
	}
}

// web returns the bans of net/http's servers, transports and global defaults. Handlers, requests and responses are
// allowed, because core/rpc/rpchttp carries them over the simulated network.
func web() (bans []ban) {
	for _, name := range []string{
		"http.Server", "http.ListenAndServe", "http.ListenAndServeTLS", "http.Serve", "http.ServeTLS",
		"http/httptest.NewServer", "http/httptest.NewTLSServer", "http/httptest.NewUnstartedServer",
	} {
		bans = append(bans, ban{"net/" + name, "core/rpc/rpchttp.Serve", reasonScheduler})
	}
	for _, name := range []string{
		"http.Transport", "http.DefaultTransport", "http.DefaultClient", "http.Get", "http.Head", "http.Post",
		"http.PostForm",
	} {
		bans = append(bans, ban{"net/" + name, "a Client with the Transport of core/rpc/rpchttp", reasonScheduler})
	}
	for _, name := range []string{"http.DefaultServeMux", "http.Handle", "http.HandleFunc"} {
		bans = append(bans, ban{"net/" + name, "http.NewServeMux", reasonShared})
	}
	return append(bans, ban{"net/http.TimeoutHandler", "env.WithTimeout in the handler", reasonScheduler},
		ban{clientTimeout, "core/rpc/rpchttp.NewClient", reasonTimers})
}

// allowedSymbols returns the members of packages banned with ".*" that only compute.
func allowedSymbols() []string {
	return []string{
		"math/rand.New", "math/rand.NewSource", "math/rand.NewZipf", "math/rand.Rand", "math/rand.Source",
		"math/rand/v2.New", "math/rand/v2.NewPCG", "math/rand/v2.NewChaCha8", "math/rand/v2.NewZipf",
		"math/rand/v2.Rand", "math/rand/v2.Source", "math/rand/v2.PCG", "math/rand/v2.ChaCha8",
		"net.JoinHostPort", "net.SplitHostPort", "net.ParseIP", "net.ParseCIDR", "net.CIDRMask", "net.IPv4",
		"net.ErrClosed",
	}
}

// bannedImports returns the packages that are banned completely. "path/..." is a package and all packages below
// it.
func bannedImports() []ban {
	return []ban{
		{"os/...", "configuration at boot", reasonMachine},
		{"syscall", "nothing", reasonMachine},
		{"plugin", "nothing", reasonMachine},
		{"net/http/cookiejar", "a http.CookieJar of your own", reasonClock},
		{"net/http/httputil", "a handler of your own", reasonScheduler},
		{"net/http/pprof", "nothing", reasonShared},
		{"net/rpc/...", "core/rpc", reasonScheduler},
		{"log", "env.Log", reasonOutput},
		{"expvar", "counters of your own", reasonShared},
		{"crypto/rand", "env.Rand", reasonRandomness},
		{"hash/maphash", "a hash with a fixed seed, such as hash/fnv", reasonRandomness},
		{"unique", "plain values", reasonCollector},
		{"weak", "plain pointers", reasonCollector},
		{"encoding/gob", "core/wire", reasonTypeIDs},
		{"google.golang.org/protobuf/encoding/prototext", "core/wire", reasonUnstable},
		{"google.golang.org/protobuf/encoding/protojson", "core/wire", reasonUnstable},
		{"golang.org/x/sync/...", "core.Group", reasonScheduler},
	}
}
