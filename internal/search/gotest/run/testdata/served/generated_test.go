package served

import (
	cryptorand "crypto/rand"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"
)

var (
	program = flag.Uint64("program", 0, "the seed of the generated program")

	static    [1 << 20]byte
	allocated = make([]byte, 8<<20)
	mapped, _ = syscall.Mmap(-1, 0, 4096, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	table     = map[*int]int{}
	pool      sync.Pool
	once      = sync.OnceValue(rand.Int)
	tickets   = make(chan int)
	kept      []byte
)

func init() {
	mapped[0] = 7
	go func() {
		for n := 0; ; n++ {
			tickets <- n
		}
	}()
}

// scribble changes a page of some memory, and returns the sum of all pages.
func scribble(memory []byte) (sum int) {
	memory[rand.N(len(memory))&^4095]++
	for at := 0; at < len(memory); at += 4096 {
		sum += int(memory[at])
	}
	return sum
}

func recurse(depth int) int {
	if depth == 0 {
		return 0
	}
	return recurse(depth-1) + 1
}

// Each step prints some state of the process, and leaves it changed.
var steps = []func(){
	func() { fmt.Println(scribble(static[:]), scribble(allocated), scribble(mapped)) },
	func() { table[new(int)] = len(table); fmt.Println(slices.Collect(maps.Values(table))) },
	func() { fmt.Println(pool.Get(), once(), cryptorand.Text()); pool.Put(rand.Int()) },
	func() { fmt.Println(<-tickets, runtime.NumGoroutine()) },
	func() { time.Sleep(rand.N(time.Second)); fmt.Println(time.Now()) },
	func() { time.AfterFunc(rand.N(time.Minute), func() { fmt.Println("timer") }) },
	func() { kept = make([]byte, 1<<rand.N(26)); fmt.Println(&kept[0], scribble(kept)) },
	func() { fmt.Println(recurse(rand.N(20000))) },
	func() { fmt.Println(os.Getenv("LEFT"), os.Setenv("LEFT", "over"), os.Getenv("WINDTUNNEL_OPS")) },
	func() { fmt.Println(os.Getwd()); fmt.Println(os.Chdir("/"), syscall.Umask(0o77)) },
	func() { fmt.Println(signal.Ignored(syscall.SIGUSR1)); signal.Ignore(syscall.SIGUSR1) },
	func() {
		fmt.Println(syscall.Syscall(syscall.SYS_FCNTL, 0, syscall.F_GETFL, 0))
		syscall.SetNonblock(0, true)
	},
	func() {
		file, _ := os.OpenFile(filepath.Join(os.TempDir(), "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		file.WriteString("line")
		info, _ := file.Stat()
		fmt.Println(file.Fd(), info.Size())
	},
	func() {
		info, _ := os.Stat(os.TempDir())
		fmt.Println(info.Mode(), os.Chmod(os.TempDir(), 0o755))
	},
	func() {
		r, w, _ := os.Pipe()
		go w.WriteString("piped")
		fmt.Println(r.Read(make([]byte, 9)))
	},
	func() {
		listener, _ := net.Listen("tcp", "127.0.0.1:0")
		go func() { c, _ := listener.Accept(); c.Write(make([]byte, 5000)); c.Close() }()
		c, _ := net.Dial("tcp", listener.Addr().String())
		got, err := io.ReadAll(c)
		fmt.Println(listener.Addr(), len(got), err)
	},
}

// A run ends in one of these ways, or as usual.
var endings = []func(t *testing.T){
	func(t *testing.T) { t.Error("wrong") },
	func(*testing.T) { os.Exit(3) },
	func(*testing.T) { fmt.Println("stacks:"); fmt.Println(*(*int)(nil)) },
	func(*testing.T) { fmt.Println("stacks:"); select {} },
	func(*testing.T) { syscall.Kill(os.Getpid(), syscall.SIGKILL) },
	func(*testing.T) { allocated = nil; runtime.GC(); fmt.Println(new(int)) },
	func(*testing.T) { syscall.Madvise(mapped, syscall.MADV_DONTNEED) },
	func(*testing.T) { syscall.Munmap(mapped) },
	func(*testing.T) { os.Stdout.Write(static[:]); os.Stdout.Close() },
}

func TestGenerated0(t *testing.T) { generated(t, 0) }
func TestGenerated1(t *testing.T) { generated(t, 1) }
func TestGenerated2(t *testing.T) { generated(t, 2) }

func TestGenerated3(t *testing.T) {
	for i := range uint64(20) {
		t.Run(fmt.Sprint(i), func(t *testing.T) { generated(t, 3+i) })
	}
}

func generated(t *testing.T, variant uint64) {
	fmt.Println(startValue, mapped[0], t.Name(), os.Args[1], flag.Lookup("test.run").Value)
	generator := rand.New(rand.NewPCG(*program, variant))
	var group sync.WaitGroup
	for range 2 + generator.IntN(3) {
		own := generator.Perm(len(steps))[:1+generator.IntN(5)]
		group.Go(func() {
			for _, step := range own {
				steps[step]()
			}
		})
	}
	group.Wait()
	if n := rand.N(3 * len(endings)); n < len(endings) {
		endings[n](t)
	}
}
