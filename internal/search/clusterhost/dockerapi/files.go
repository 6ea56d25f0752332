package dockerapi

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// files holds the files that a test has put into a container, by absolute path. They stay in memory: the entry point
// and the client programs see them, but the server does not.
type files map[string]file

type file struct {
	content    string
	executable bool
}

const maxFiles = 10_000

// add reads a file, unless that would exceed the limits.
func (all files) add(name string, mode fs.FileMode, source io.Reader) error {
	room := int64(maxBytes)
	for _, f := range all {
		room -= int64(len(f.content))
	}
	content, err := io.ReadAll(io.LimitReader(source, room+1))
	if int64(len(content)) > room || len(all) == maxFiles {
		return refuse("more than %d MiB or %d files in a container", maxBytes>>20, maxFiles)
	}
	all[path.Join("/", name)] = file{string(content), mode&0o111 != 0}
	return err
}

// read returns the content of a file. For a missing file it returns a Refusal, the error for something that is not
// simulated, because the real image may contain that file.
func (all files) read(name string) (string, error) {
	f, ok := all[path.Join("/", name)]
	if !ok {
		return "", refuse("the file %s, which the test has not put into its container", name)
	}
	return f.content, nil
}

// upload serves Docker's request to copy a tar archive, which may be gzipped, into a container.
func (e *Engine) upload(r *request, c *container) error {
	var archive io.Reader = bytes.NewReader(r.body)
	if unzipped, err := gzip.NewReader(bytes.NewReader(r.body)); err == nil {
		archive = io.LimitReader(unzipped, 2*maxBytes)
	}
	for entries := tar.NewReader(archive); ; {
		header, err := entries.Next()
		if errors.Is(err, io.EOF) {
			r.reply(http.StatusOK, "text/plain", nil)
			return nil
		}
		if err != nil {
			return failure(http.StatusBadRequest, "the archive is damaged: %v", err)
		}
		if header.Typeflag != tar.TypeReg {
			continue
		}
		name := path.Join("/", r.query("path"), header.Name)
		if c.holdsData(name) {
			return refuse("the file %s among the data of a server", name)
		}
		if err := c.files.add(name, header.FileInfo().Mode(), entries); err != nil {
			return err
		}
	}
}

type mount struct{ Type, Source, Target string }

// mounts returns the container's mounts, in whichever form the client has specified them.
func (c *container) mounts() []mount {
	all := slices.Clone(c.hostSettings.Mounts)
	for _, bind := range c.hostSettings.Binds {
		source, rest, hasTarget := strings.Cut(bind, ":")
		target, _, _ := strings.Cut(rest, ":")
		switch {
		case !hasTarget: // an anonymous volume, which lives as long as the container
		case path.IsAbs(source):
			all = append(all, mount{"bind", source, target})
		default:
			all = append(all, mount{"volume", source, target})
		}
	}
	for _, target := range slices.Sorted(maps.Keys(c.hostSettings.Tmpfs)) {
		all = append(all, mount{Type: "tmpfs", Target: target})
	}
	return all
}

// holdsData reports whether a path is above or below the folder in which the server of the image keeps its data.
func (c *container) holdsData(name string) bool {
	folders := []string{c.image.Product.dataFolder, c.env(c.image.Product.dataVariable)}
	name = path.Clean(name) + "/"
	return slices.ContainsFunc(folders, func(folder string) bool {
		return folder != "" && (strings.HasPrefix(name, folder+"/") || strings.HasPrefix(folder+"/", name))
	})
}

// hasVolatileData reports whether the server keeps data on a tmpfs mount.
func (c *container) hasVolatileData() bool {
	return slices.ContainsFunc(c.mounts(), func(m mount) bool { return m.Type == "tmpfs" && c.holdsData(m.Target) })
}

// readMounts copies the files that are mounted into the container. The originals are never written to.
func (c *container) readMounts() error {
	for _, m := range c.mounts() {
		switch {
		case m.Source == "":
		case c.holdsData(m.Target):
			return refuse("a volume or a folder at %s, for data that outlives its container", m.Target)
		case m.Type != "bind":
			return refuse("the volume %s", m.Source)
		default:
			if err := c.files.addTree(m.Source, m.Target); err != nil {
				return err
			}
		}
	}
	return nil
}

// addTree adds a file or a folder of the real machine.
func (all files) addTree(source, target string) error {
	root, err := filepath.EvalSymlinks(source)
	if errors.Is(err, fs.ErrNotExist) { // Docker would create an empty folder.
		return nil
	}
	if err != nil {
		return err
	}
	return filepath.WalkDir(root, func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() {
			f, err := os.Open(name)
			if err != nil {
				return err
			}
			defer f.Close()
			return all.add(target+filepath.ToSlash(strings.TrimPrefix(name, root)), info.Mode(), f)
		}
		return nil
	})
}
