// Command cgo uses files from C code. Its arguments are the steps.
package main

/*
#cgo LDFLAGS: -ldl
int store(char *path, int syncs), replace(char *from, char *to), loads(char *library);
int store_among_signals(char *path), store_around_callback(char *path), store_with_thread(char *path);
int store_after_child(char *path);
char *resolve(char *path);
unsigned long draw(void);
*/
import "C"

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"
)

//export callback
func callback() {
	time.Sleep(time.Second)
	os.WriteFile("/data/go", nil, 0o644)
	C.store(C.CString("/data/nested"), 1)
}

func main() {
	os.Mkdir("/data", 0o755)
	os.Symlink("/data", "/link")
	syscall.Sync()
	for _, step := range os.Args[1:] {
		verb, argument, _ := strings.Cut(step, " ")
		fmt.Println(perform(verb, C.CString(argument)))
	}
}

// perform returns what a step has read, or else its errno.
func perform(verb string, path *C.char) any {
	switch verb {
	case "write":
		return C.store(path, 0)
	case "sync":
		return C.store(path, 1)
	case "rename":
		return C.replace(path, C.CString("/data/renamed"))
	case "signals":
		return C.store_among_signals(path)
	case "callback":
		return C.store_around_callback(path)
	case "thread":
		return C.store_with_thread(path)
	case "child":
		return C.store_after_child(path)
	case "load":
		return C.loads(path)
	case "resolve":
		return C.GoString(C.resolve(path))
	case "draw":
		return C.draw()
	}
	text, _ := os.ReadFile(C.GoString(path))
	return "has:" + string(text)
}
