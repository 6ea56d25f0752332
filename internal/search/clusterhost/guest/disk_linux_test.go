package guest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// runScript runs a script in a shell, with folder as the test's folder. It returns the output and the hash of the
// system calls.
func runScript(t *testing.T, shell, folder, script string) (string, uint64) {
	program, err := Find(shell, folder)
	require.NoError(t, err)
	config := Config{Program: program, Args: []string{"-c", script}, Now: shm.Epoch, Files: Files{TestFolder: folder}}
	m := start(t, config, nil)
	m.RunTimers(Never)
	require.NoError(t, m.Err())
	printed, err := os.ReadFile(m.config.Output.Name())
	require.NoError(t, err)
	return string(printed), m.Trace()
}

// describeFiles returns a line with what a program in a folder of the test sees of its files.
func describeFiles(t *testing.T, folder string) string {
	require.NoError(t, copyFile("/bin/sh", filepath.Join(folder, "shell")))
	require.NoError(t, os.Chmod(filepath.Join(folder, "shell"), 0o755))
	printed, hash := runScript(t, "./shell", folder, `echo $0 $PATH; id; readlink /proc/self/exe; : > /tmp/a
		stat -c '%n %i %d %U %G %a %h %z' . /tmp /tmp/a shell /etc/passwd; ls -f`)
	require.Contains(t, printed, "uid=1000(guest)")
	require.NotContains(t, printed, folder)
	return fmt.Sprintf("%q %x", printed, hash)
}

func TestAProgramOfTheTestRunsAlikeInEachFolder(t *testing.T) {
	needServers(t)
	longer := filepath.Join(publicFolder(t), "a-folder-with-a-longer-name")
	require.NoError(t, os.Mkdir(longer, 0o755))
	require.Equal(t, describeFiles(t, publicFolder(t)), describeFiles(t, longer))
}

func TestTheParentsOfTheTestFolderMayBePrivate(t *testing.T) {
	needServers(t)
	folder := folderWith(t, map[string]string{"sub/script": "#!/bin/sh\ncd sub; cat ../file; ls", "file": "read\n"})
	require.NoError(t, os.Chmod(filepath.Dir(folder), 0o700))
	require.NoError(t, os.Chmod(filepath.Join(folder, "sub/script"), 0o755))
	printed, _ := runScript(t, "sh", folder, "sub/script")
	require.Equal(t, "read\nscript\n", printed)
}

// A program's prefix is the folder that has the program with its libraries, such as /opt/x for /opt/x/bin/x.
func TestThePrefixOfAProgramIsNeverASharedFolderLikeTmp(t *testing.T) {
	for binary, want := range map[string]string{
		"/tmp/env/bin/python": "/tmp/env", "/tmp/build/server": "/tmp/build", "/tmp/bin/server": "/tmp/bin",
		"/tmp/server": "/tmp/server", "/bin/sh": "/bin", "/var/lib/x/sbin/x": "/var/lib/x",
	} {
		require.Equal(t, want, prefixOf(binary))
	}
}
