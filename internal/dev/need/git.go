package need

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// Git runs git in a folder, and returns its output without the space around it. The test skips itself if git is not
// installed, and fails if the command does. Nothing of the user's configuration applies, such as signing or hooks.
func Git(t testing.TB, folder string, args ...string) string {
	t.Helper()
	Program(t, "git")
	var problems strings.Builder
	git := exec.Command("git")
	for _, setting := range []string{
		"user.name=test", "user.email=test@example.com", "core.excludesFile=", "core.attributesFile=",
		"safe.directory=*", // The clone of windtunnel may belong to another user, as in a container.
	} {
		git.Args = append(git.Args, "-c", setting)
	}
	git.Args, git.Dir, git.Stderr = append(git.Args, args...), folder, &problems
	git.Env = []string{"GIT_CONFIG_GLOBAL=" + os.DevNull, "GIT_CONFIG_NOSYSTEM=1"}
	for _, variable := range os.Environ() {
		if !strings.HasPrefix(variable, "GIT_") { // In a git hook, GIT_ variables name the user's repository.
			git.Env = append(git.Env, variable)
		}
	}
	out, err := git.Output()
	if err != nil {
		t.Fatalf("git %s: %v: %s%s", strings.Join(args, " "), err, out, &problems)
	}
	return strings.TrimSpace(string(out))
}
