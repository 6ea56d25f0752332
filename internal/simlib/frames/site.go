package frames

import (
	"runtime"
	"slices"
	"strings"
	"sync"
)

// Site is a call in the code under test, together with its two callers. Equal call sites share one Site.
type Site struct {
	Functions []string // with their full names, the innermost first
	// Name has the operation and the functions, innermost first and without line numbers, so that it outlasts most
	// edits: "Wait<await<run".
	Name  string
	Place string // "run.go:64, from job.go:12"
	Stack []uintptr
}

const siteDepth = 3

type stack struct {
	pcs     [12]uintptr // room for the frames of a site, and for the frames of a call through package rpc
	withRPC bool
}

// known caches the Site of each stack, because resolving a stack takes longer than most steps.
//
//simvet:allow a cache of facts about the binary, which are the same in every World
var known struct {
	sync.RWMutex //simvet:allow leaf lock: nothing waits or yields under it
	byStack      map[stack]*Site
	byText       map[string]*Site
}

// Caller returns the site of the calling goroutine, or nil if it is not in the code under test. The innermost skip
// frames belong to the caller's own helpers. withRPC says that package rpc is under test, too.
func Caller(skip int, withRPC bool) *Site {
	key := stack{withRPC: withRPC}
	n := runtime.Callers(2+skip, key.pcs[:])
	known.RLock()
	s, found := known.byStack[key]
	known.RUnlock()
	if found {
		return s
	}
	s = resolve(slices.Clone(key.pcs[:n]), withRPC)
	known.Lock()
	defer known.Unlock()
	if known.byStack == nil {
		known.byStack, known.byText = map[stack]*Site{}, map[string]*Site{}
	}
	if s != nil {
		text := s.Functions[0] + s.Name + s.Place
		if known.byText[text] == nil {
			known.byText[text] = s
		}
		s = known.byText[text]
	}
	known.byStack[key] = s
	return s
}

func resolve(pcs []uintptr, withRPC bool) *Site {
	// Do not use the filter of UnderTest here. It skips more frames, which would change the site names that failure
	// files refer to.
	lines := linesOutside(pcs, siteDepth, func(function, file string) bool {
		return IsFramework(function, file) && !(withRPC && IsRPC(file))
	})
	if len(lines) == 0 {
		return nil
	}
	operation, _ := runtime.CallersFrames(pcs).Next()
	names, places := []string{declaredName(operation.Function)}, []string{}
	var functions []string
	for _, l := range lines {
		functions = append(functions, l.Function)
		names, places = append(names, declaredName(l.Function)), append(places, l.String())
	}
	return &Site{functions, strings.Join(names, "<"), strings.Join(places, ", from "), pcs}
}

// declaredName returns the name of a function, or for a function literal the name of the enclosing function. The rest
// of a full name depends on what the compiler has inlined.
func declaredName(function string) string {
	parts := strings.Split(strings.ReplaceAll(function, "[...]", ""), ".")
	for _, part := range slices.Backward(parts) {
		part, _, _ = strings.Cut(part, "-") // drop the suffix of a range-over-func body, such as "-range1"
		if rest := strings.TrimRight(part, "0123456789"); rest != "" && rest != "func" {
			return part
		}
	}
	return function
}
