//go:build !linux

package nodes

import (
	"errors"
	"os"
)

var errNoLinux = errors.New("clusters need Linux")

func newMemory() (*memory, error) { return nil, errNoLinux }

func (m *memory) close() {}

type link struct{ other *os.File }

func newLink(int64) (link, error) { return link{}, errNoLinux }

func (link) run()        {}
func (link) wait() state { return ended }
func (link) stop()       {}
func (link) close()      {}
