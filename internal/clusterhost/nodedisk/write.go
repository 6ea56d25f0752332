package nodedisk

import (
	"os"
	"path/filepath"
	"time"
)

// WriteFile puts a file on the disk at a moment of virtual time, with the folders that it needs. No crash takes it. The
// name begins at the node's root. A process that uses the disk must not run meanwhile.
func (d *Disk) WriteFile(name string, data []byte, now time.Time) error {
	d.lock.Lock()
	defer d.lock.Unlock()
	if err := d.read(); err != nil {
		return err
	}
	name, err := d.resolve(name)
	if err != nil {
		return err
	}
	path := filepath.Join(d.Folder, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(path, data, 0o600); err != nil {
		return err
	}
	if err := d.touch(name, now); err != nil {
		return err
	}
	return d.compare(func(string) {})
}
