package errno

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWindowsErrorNumbersMatchOnlyOnWindows(t *testing.T) {
	full := os.NewSyscallError("write", syscall.Errno(112))
	require.True(t, isOn("windows", full, syscall.ENOSPC))
	require.False(t, isOn("windows", full, syscall.ENOMEM))
	require.False(t, isOn("linux", full, syscall.ENOSPC))
	require.True(t, Is(os.NewSyscallError("write", syscall.ENOSPC), syscall.ENOSPC))
}

func TestNumbersOfWindowsGetTheMessagesOfUnix(t *testing.T) {
	require.Equal(t, "connection refused", textOn("windows", 10061))
	require.Equal(t, syscall.Errno(112).Error(), textOn("linux", 112))
	require.Equal(t, syscall.Errno(5).Error(), textOn("windows", 5))
}
