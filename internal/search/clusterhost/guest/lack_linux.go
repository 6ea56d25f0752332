package guest

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os/exec"
	"runtime"

	"golang.org/x/sys/unix"
)

// lacks describes each feature for running guests that the real machine may lack, and what to do about it.
var lacks = []struct {
	lack
	fatal bool // no guest can run without the feature
	text  string
}{
	{noDispatch, true, "this kernel cannot hand the system calls of an installed server to the simulation: " +
		"use Linux 5.11 or later, without gVisor or an emulated processor"},
	{noSeccomp, true, "this kernel has no seccomp filters, which keep an installed server from the real network: " +
		"use one that was built with CONFIG_SECCOMP_FILTER"},
	{sealedVDSO, true, "this kernel does not let the simulation replace the clock of an installed server: " +
		"use one that was built without CONFIG_MSEAL_SYSTEM_MAPPINGS"},
	{noWritableCode, true, "this machine does not let the simulation change the code of libc in an installed " +
		"server: allow memory that is writable and executable, as in the policy of SELinux or systemd"},
	{noLandlock, false, "this kernel has no Landlock, so only the simulation keeps installed servers from real " +
		"files: use Linux 5.19 or later, with landlock in its parameter lsm"},
	{noCPUIDFault, false, "this processor cannot hide its random numbers, so a program that uses rdrand does not " +
		"repeat: use one with the flag cpuid_fault in /proc/cpuinfo"},
	{noCounterFault, false, "this kernel cannot hide the counter of the processor, so a program that reads it may " +
		"not repeat: use Linux 6.12 or later"},
	{noFixedAddresses, false, "this machine does not allow fixed addresses, so servers other than PostgreSQL and " +
		"Redis may not repeat: give a container the option --security-opt seccomp=unconfined"},
}

// startAtFixedAddresses turns off the randomization of addresses, because programs hash and sort pointers. If the
// machine forbids that, the command starts nevertheless.
func startAtFixedAddresses(command *exec.Cmd) (fixed bool, err error) {
	const query, noRandomize = 0xffffffff, 0x40000
	runtime.LockOSThread() // The personality belongs to the thread.
	defer runtime.UnlockOSThread()
	before, _, _ := unix.RawSyscall(unix.SYS_PERSONALITY, query, 0, 0)
	if _, _, errno := unix.RawSyscall(unix.SYS_PERSONALITY, before|noRandomize, 0, 0); errno != 0 {
		return false, command.Start()
	}
	err = command.Start()
	_, _, _ = unix.RawSyscall(unix.SYS_PERSONALITY, before, 0, 0) // The same call has just worked.
	return true, err
}

// checkCapabilities fails the guest if the library that is preloaded into it has found that the real machine lacks a
// required feature.
func (m *Machine) checkCapabilities() {
	for _, l := range lacks {
		if l.fatal && m.world.lacks&l.lack != 0 {
			m.err = cmp.Or(m.err, errors.New(l.text))
		}
	}
}

// Warnings returns a sentence for each reason why the guest may behave otherwise than on a real machine, or not repeat.
func (m *Machine) Warnings() (all []string) {
	for _, l := range lacks {
		if !l.fatal && m.world.lacks&l.lack != 0 {
			all = append(all, l.text)
		}
	}
	for _, refusal := range m.world.refusals {
		if what, _, _ := bytes.Cut(refusal[:], []byte{0}); len(what) > 0 {
			all = append(all, fmt.Sprintf("%s got an error for what is not simulated: %s", m.config.Program.Name, what))
		}
	}
	return append(all, m.network.warnings()...)
}
