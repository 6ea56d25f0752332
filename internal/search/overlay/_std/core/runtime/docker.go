// Added to package runtime by windtunnel: support for tests that use Docker.
//
// With a simulated Docker, its client libraries have no scheduling points. They are not under test, and synchronise so
// often that they would get most delays and fill the reports.

package runtime

import (
	"internal/goarch"
	shm "internal/goos"
	"internal/stringslite"
	"unsafe"
)

// seededMaxClientFrames is the number of frames that are searched for a function of a Docker client.
const seededMaxClientFrames = 128

// seededDockerClients has the prefixes of the function names of Docker client libraries.
var seededDockerClients = [...]string{
	"github.com/testcontainers/testcontainers-go",
	"github.com/ory/dockertest",
	"github.com/moby/moby/client",
	"github.com/docker/docker/client",
	"github.com/fsouza/go-dockerclient",
}

// seededClientCodes caches whether the code at a return address belongs to a client, by the hash of the address.
var seededClientCodes [1 << 12]struct {
	pc       uintptr
	isClient bool
}

// seededClientOperations counts the operations of Docker clients that would otherwise have been points.
var seededClientOperations uint64

func seededHasDocker() bool { return seededNode != nil && seededNode.Local.Docker != 0 }

func seededIsClientFunction(name string) bool {
	return seededHasPrefix(name, seededDockerClients[:]...)
}

func seededIsClientCode(pc uintptr) bool {
	code := &seededClientCodes[(pc^pc>>12)%uintptr(len(seededClientCodes))]
	if code.pc == pc {
		return code.isClient
	}
	code.pc, code.isClient = pc, false
	if f := findfunc(pc - 1); f.valid() {
		inlined, frame := newInlineUnwinder(f, pc-1)
		for ; frame.valid() && !code.isClient; frame = inlined.next(frame) {
			code.isClient = seededIsClientFunction(inlined.srcFunc(frame).name())
		}
	}
	return code.isClient
}

// seededCallsClient reports whether a stack, which begins at a frame pointer, has a function of a client.
func seededCallsClient(gp *g, frame uintptr) bool {
	for n := 0; n < seededMaxClientFrames && frame >= gp.stack.lo && frame < gp.stack.hi; n++ {
		if seededIsClientCode(*(*uintptr)(unsafe.Pointer(frame + goarch.PtrSize))) {
			return true
		}
		frame = *(*uintptr)(unsafe.Pointer(frame))
	}
	return false
}

// seededSkipsPoint reports whether the running goroutine's operation is not a point, because a client performs it.
//
//go:noinline
func seededSkipsPoint(gp *g) bool {
	frame := getfp()
	// On the goroutine's own stack this could make the stack grow, which would move the program's data.
	systemstack(func() { gp.seeded.inClient = gp.seeded.ofClient || seededCallsClient(gp, frame) })
	if !gp.seeded.inClient {
		return false
	}
	seededClientOperations++
	if seededClientOperations%seededMaxPoints == 0 {
		mcall(gosched_m)
	}
	return true
}

// seededServesClient reports whether a new goroutine works only for a Docker client. Not every goroutine that starts
// during a client's call does: a callback may open a connection pool that the test uses later.
func seededServesClient(gp, starter *g) bool {
	if !seededHasDocker() {
		return false
	}
	name := funcname(findfunc(gp.startpc))
	isNetwork := stringslite.HasPrefix(name, "net/http.") || stringslite.HasPrefix(name, "net.")
	return seededIsClientFunction(name) || isNetwork && (starter.seeded.inClient || starter.seeded.ofClient)
}

// seededSeeks records that the program has tried to reach a port of localhost at which no server is provided.
//
//go:linkname seededSeeks
func seededSeeks(port int) {
	if !seeded.on {
		return
	}
	for i := range seeded.run.Sought {
		if sought := &seeded.run.Sought[i]; *sought == 0 || *sought == uint64(port) {
			*sought = uint64(port)
			return
		}
	}
}

// seededSeeksSocket is seededSeeks for the path of a Unix socket. Only the paths of well-known servers are noted.
//
//go:linkname seededSeeksSocket
func seededSeeksSocket(path string) {
	const postgresPort = 5432
	switch {
	case stringslite.HasSuffix(path, "/docker.sock"), stringslite.HasSuffix(path, "/podman.sock"):
		seededSeeks(shm.DockerPort)
	case stringslite.HasSuffix(path, "/.s.PGSQL.5432"):
		seededSeeks(postgresPort)
	}
}

// seededRefusesDockerCommand is called before a program is started. Docker's CLI cannot reach the simulated Docker.
//
//go:linkname seededRefusesDockerCommand
func seededRefusesDockerCommand(program string) bool {
	isCommand := stringslite.HasSuffix(program, "/docker") || stringslite.HasSuffix(program, "/docker-compose") ||
		stringslite.HasSuffix(program, "/podman")
	if !seeded.on || !isCommand {
		return false
	}
	seeded.run.DockerCommand = 1
	return seededHasDocker()
}
