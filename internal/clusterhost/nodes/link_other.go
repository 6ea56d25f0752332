//go:build !linux

package nodes

import (
	"errors"
	"os"
)

var errNoLinux = errors.New("clusters need Linux")

type link struct{ others [2]*os.File }

func newLink() (*link, error) { return nil, errNoLinux }

func (*link) run()       {}
func (*link) wait() bool { return false }
func (*link) stop()      {}
func (*link) close()     {}
