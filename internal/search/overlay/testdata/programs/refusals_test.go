package programs

import (
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"testing"
)

func TestWritesClosedFile(t *testing.T) { os.WriteFile(os.Getenv("CLOSED"), nil, 0o600) }

func TestChildWritesClosedFile(t *testing.T) {
	exec.Command("sh", "-c", `echo > "$CLOSED"`).CombinedOutput()
}

func TestReadsBelowHome(t *testing.T) {
	current, err := user.Current()
	if err != nil {
		t.Skip(err)
	}
	named, _ := user.Lookup(current.Username)
	fmt.Printf("homes: %s %s\n", current.HomeDir, named.HomeDir)
	os.Stat(current.HomeDir + "/settings")
}
