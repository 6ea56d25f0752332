package need

import (
	"bytes"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

// ownMountsVariable is set in the process that OwnMounts starts.
const ownMountsVariable = "WINDTUNNEL_TEST_OWN_MOUNTS"

// OwnMounts runs a top-level test in a child process with a mount namespace of its own. In that process it returns a
// function that binds source at target until the test ends. In the parent it returns nil, and the test has to return.
// It skips the test if the machine allows no such namespace.
func OwnMounts(t *testing.T) (bind func(source, target string)) {
	t.Helper()
	if os.Getenv(ownMountsVariable) != "" {
		return func(source, target string) {
			if err := syscall.Mount(source, target, "", syscall.MS_BIND, ""); err != nil {
				t.Skipf("no bind mount: %v", err)
			}
			t.Cleanup(func() { _ = syscall.Unmount(target, syscall.MNT_DETACH) })
		}
	}
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	child.Env = append(os.Environ(), ownMountsVariable+"=1")
	child.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}},
	}
	output, err := child.CombinedOutput()
	if child.ProcessState == nil || err == nil && bytes.Contains(output, []byte("--- SKIP")) {
		t.Skipf("no mount namespace: %v\n%s", err, output)
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	return nil
}
