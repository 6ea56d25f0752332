package overlay

import (
	"bytes"
	"fmt"
	"io/fs"
	"strings"
)

// patchAtomics patches the source of the atomic types, so that each of their methods is a scheduling point. These
// methods are short and many, so they are found by the text of their first line, and not listed in a patch.
func patchAtomics(text []byte) ([]byte, error) {
	const file, methods = "sync/atomic/type.go", 43
	lines, found := strings.SplitAfter(string(text), "\n"), 0
	for i, line := range lines {
		if !strings.HasPrefix(line, "func (x *") {
			continue
		}
		receiver := strings.Index(line, ") ")
		if body := strings.Index(line[receiver:], " {"); body >= 0 {
			body += receiver + len(" {")
			lines[i] = line[:body] + " " + atomicPoint(line[receiver+len(") "):], "x") + line[body:]
			found++
		}
	}
	if found != methods {
		return nil, fmt.Errorf("%s: has %d methods, expected %d", file, found, methods)
	}
	return []byte(strings.Join(lines, "")), nil
}

// patchSyncMap gives sync.Map the atomic types of _std/core/internal/sync, whose operations are not points.
func patchSyncMap(text []byte) ([]byte, error) {
	return bytes.ReplaceAll(text, []byte("atomic."), []byte("seeded")), nil
}

// atomicPoint returns the statement that makes an atomic operation a scheduling point. variable is the name of the
// pointer to the operand.
func atomicPoint(operation, variable string) string {
	hook := "seededWrites"
	if strings.HasPrefix(operation, "Load") {
		hook = "seededReads"
	}
	return hook + "(uintptr(unsafe.Pointer(" + variable + ")));"
}

// pointPrefix begins the names of the wrappers that atomicFunctions generates.
const pointPrefix = "Seeded"

// atomicFunctions returns a source file for package atomic. For each function such as LoadInt32, the file has a wrapper
// such as SeededLoadInt32, which is a point and then calls the function. LoadInt32 itself cannot be patched, because
// the compiler replaces its calls with instructions.
func atomicFunctions(library fs.FS) ([]byte, error) {
	const head = `// Added to package atomic by windtunnel: its functions as points of the schedule.

package atomic

import "unsafe"
`
	const functions = 39
	file := bytes.NewBufferString(head)
	found := 0
	for _, name := range []string{"sync/atomic/doc.go", "sync/atomic/doc_64.go"} {
		text, err := fs.ReadFile(library, name)
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(string(text)) {
			signature, ok := strings.CutPrefix(strings.TrimSpace(line), "func ")
			if !ok {
				continue
			}
			function, rest, _ := strings.Cut(signature, "(")
			parameters, result, _ := strings.Cut(rest, ")")
			var arguments []string
			for _, parameter := range strings.Split(parameters, ", ") {
				argument, _, _ := strings.Cut(parameter, " ")
				arguments = append(arguments, argument)
			}
			call := function + "(" + strings.Join(arguments, ", ") + ")"
			if result != "" {
				call = "return " + call
			}
			fmt.Fprintf(file, "\nfunc %s%s { %s %s }\n", pointPrefix, signature, atomicPoint(function, "addr"), call)
			found++
		}
	}
	if found != functions {
		return nil, fmt.Errorf("sync/atomic/doc.go: has %d functions, expected %d", found, functions)
	}
	return file.Bytes(), nil
}
