package bisect

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/process/group"
)

// tree is a folder in a git work tree.
type tree string

// environment returns the environment of this process without the variables that would point git at the user's work
// tree or index. git sets these variables for its hooks.
func environment() []string {
	return slices.DeleteFunc(os.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return slices.Contains([]string{"GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_COMMON_DIR"}, name)
	})
}

// command returns a git command that runs none of the repository's hooks.
func (t tree) command(ctx context.Context, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, "git", append([]string{"-c", "core.hooksPath=" + os.DevNull}, args...)...)
	c.Dir, c.Env = string(t), environment()
	return c
}

// git runs a command and returns its output.
func (t tree) git(ctx context.Context, args ...string) (string, error) {
	var out, problems bytes.Buffer
	c := t.command(ctx, args...)
	c.Stdout, c.Stderr = &out, &problems
	if err := group.Run(c); err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, strings.TrimSpace(problems.String()))
	}
	return strings.TrimSpace(out.String()), nil
}

// resolve returns the hash of the commit that a user has named.
func (t tree) resolve(ctx context.Context, name string) (string, error) {
	hash, err := t.git(ctx, "rev-parse", "--verify", "--end-of-options", name+"^{commit}")
	if err != nil {
		return "", fmt.Errorf("%s is no commit of the repository here: %w", name, err)
	}
	return hash, nil
}

// isAncestor reports whether commit is the same as the second commit, or is in its history.
func (t tree) isAncestor(ctx context.Context, commit, of string) bool {
	_, err := t.git(ctx, "merge-base", "--is-ancestor", commit, of)
	return err == nil
}

// describe returns the short hash and the subject of a commit.
func (t tree) describe(ctx context.Context, commit string) string {
	text, err := t.git(ctx, "log", "-1", "--no-show-signature", "--format=%h %s", commit)
	if err != nil {
		return commit
	}
	return text
}

// candidates returns the commits that a running bisection has not ruled out, the newest first.
func (t tree) candidates(ctx context.Context) ([]string, error) {
	commits, err := t.git(ctx, "rev-list", "refs/bisect/bad", "--not", "--glob=refs/bisect/good-*")
	return strings.Fields(commits), err
}

// restore undoes all changes that testing a commit has made to the work tree.
func (t tree) restore(ctx context.Context) error {
	if _, err := t.git(ctx, "reset", "--hard", "--quiet"); err != nil {
		return err
	}
	_, err := t.git(ctx, "clean", "-d", "-x", "--force", "--quiet")
	return err
}
