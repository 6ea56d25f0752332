package bisect

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/base/scratch"
	"github.com/windtunnel/windtunnel/internal/process/group"
)

// userTree is the work tree of the user.
const userTree = tree(".")

// inWorkTree checks out a commit into the subfolder treeFolder of a temporary folder, calls do, and removes both
// folders. do gets the temporary folder, and as prefix the path of the working directory within the user's work tree.
func inWorkTree(ctx context.Context, commit string, do func(folder, prefix string) error) (err error) {
	prefix, err := userTree.git(ctx, "rev-parse", "--show-prefix")
	if err != nil {
		return err
	}
	folder, err := group.TempFolder("bisect")
	if err != nil {
		return err
	}
	defer scratch.Remove(folder)
	checkout := filepath.Join(folder, treeFolder)
	if _, err := userTree.git(ctx, "worktree", "add", "--detach", checkout, commit); err != nil {
		return err
	}
	defer func() {
		// git would delete files across mount points, so scratch removes the checkout, and git then only forgets it.
		if scratch.Remove(checkout) == nil {
			_, removeErr := userTree.git(context.WithoutCancel(ctx), "worktree", "remove", "--force", checkout)
			err = errors.Join(err, removeErr)
		}
	}()
	return do(folder, prefix)
}

// AtCommit checks out the named commit temporarily, and calls do with the working directory changed to the same place
// in that checkout. The argument of do is an empty scratch folder outside the checkout.
func AtCommit(ctx context.Context, name string, do func(scratchFolder string) error) error {
	commit, err := userTree.resolve(ctx, name)
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	back, err := os.Getwd()
	if err != nil {
		return err
	}
	return inWorkTree(ctx, commit, func(folder, prefix string) error {
		scratchFolder := filepath.Join(folder, "scratch")
		err := errors.Join(os.Mkdir(scratchFolder, 0o700), os.Chdir(filepath.Join(folder, treeFolder, prefix)))
		if err == nil {
			err = do(scratchFolder)
		}
		return errors.Join(err, os.Chdir(back))
	})
}
