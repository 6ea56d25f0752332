package intercept

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/windtunnel/windtunnel/internal/base/detector"
)

const corePath = "github.com/windtunnel/windtunnel/core/"

// RolePackages returns the patterns of the packages that have the code of the roles (client, gate, manager and worker),
// relative to folder core.
func RolePackages() []string {
	return []string{"client", "gate", "internal", "manager", "role", "worker"}
}

// IsOfRole reports whether a package, or a function with its full name, belongs to a role.
func IsOfRole(name string) bool {
	rest, is := strings.CutPrefix(name, corePath)
	end := strings.IndexAny(rest+".", "/.")
	return is && slices.Contains(RolePackages(), rest[:end])
}

// Place returns the name of a line in a role: "manager/gate.go:61".
func Place(file string, line int) string {
	return fmt.Sprintf("%s:%d", file[strings.LastIndex(file, "/core/")+len("/core/"):], line)
}

// Site describes the calls by which a task has left the code of its role, to wait or to start another task.
type Site struct {
	// Places has the lines of these calls, the innermost first. There are several if a call has led back into the role,
	// through a callback.
	Places []string
	// Function is the name of the function with the innermost call. Unlike a line number, it survives most edits.
	Function string
	// Retrier names the function that has called MustDo or ask, which wait and try again if they find a queue full. It
	// is empty if the stack has no such call.
	Retrier string

	isOfDisk bool // the task waits for a simulated disk, whose sleep is not a timeout
}

type stack [40]uintptr

// sites caches the Site of each stack, because resolving a stack takes longer than most steps.
//
//simvet:allow a cache of facts about the binary, which are the same in every World
var sites struct {
	sync.RWMutex //simvet:allow leaf lock: nothing waits or yields under it
	byStack      map[stack]*Site
}

// callingSite returns the site of the running task, or nil if its stack has no code of a role.
func callingSite() *Site {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	var pcs stack
	n := runtime.Callers(3, pcs[:])
	sites.RLock()
	site, known := sites.byStack[pcs]
	sites.RUnlock()
	if known {
		return site
	}
	site = resolve(slices.Clone(pcs[:n]))
	sites.Lock()
	defer sites.Unlock()
	if sites.byStack == nil {
		sites.byStack = map[stack]*Site{}
	}
	sites.byStack[pcs] = site
	return site
}

func resolve(pcs []uintptr) *Site {
	var site Site
	frames, callee, calleeIsOfRole := runtime.CallersFrames(pcs), "", false
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		// A function literal of package rpc has the name of the caller into which its function was inlined.
		isOfRole := IsOfRole(frame.Function) && !strings.Contains(frame.File, "/core/rpc/")
		site.isOfDisk = site.isOfDisk || strings.HasPrefix(frame.Function, corePath+"ledger/memory.(*opened)")
		name := declaredName(frame.Function)
		if calleeIsOfRole && (callee == "MustDo" || callee == "ask") {
			site.Retrier = name
		}
		if isOfRole && !calleeIsOfRole {
			site.Places = append(site.Places, Place(frame.File, frame.Line))
		}
		if isOfRole && site.Function == "" {
			site.Function = name
		}
		callee, calleeIsOfRole = name, isOfRole
	}
	if len(site.Places) == 0 {
		return nil
	}
	return &site
}

// declaredName returns the name of a function or, for a function literal, the name of the enclosing function. The rest
// of a full name depends on what the compiler has inlined.
func declaredName(function string) string {
	parts := strings.Split(strings.ReplaceAll(function, "[...]", ""), ".")
	for _, part := range slices.Backward(parts) {
		if rest := strings.TrimRight(part, "0123456789"); rest != "" && rest != "func" {
			return part
		}
	}
	return function
}
