package container

import (
	"os"
	"path"
	"path/filepath"
	"slices"

	"golang.org/x/mod/modfile"
)

// A mount is a folder or file of the host, and its path in the container.
type mount struct{ host, container string }

// projectMounts returns the mounts that a build in a folder needs: its project, its workspace, and the modules that are
// replaced by folders. Relative paths between them stay valid, and so do absolute paths, except on Windows.
func projectMounts(folder string) (mounts []mount) {
	relative, absolute := moduleFolders(folder)
	base := projectRoot(folder)
	relative = append(relative, base)
	slices.Sort(relative) // parents first
	for _, needed := range relative {
		for !contains(base, needed) && base != filepath.Dir(base) {
			base = filepath.Dir(base)
		}
	}
	for _, needed := range relative {
		if below, err := filepath.Rel(base, needed); err == nil && !isMounted(mounts, needed) {
			mounts = append(mounts, mount{needed, path.Join(sourceFolder, filepath.ToSlash(below))})
		}
	}
	for _, needed := range absolute {
		if m := (mount{needed, needed}); path.IsAbs(needed) && !slices.Contains(mounts, m) {
			mounts = append(mounts, m)
		}
	}
	return mounts
}

// moduleFolders returns the existing folders that the go.work and go.mod files of a folder name, separated into
// relative and absolute paths. It skips files that it cannot read, which the go command then reports.
func moduleFolders(folder string) (relative, absolute []string) {
	add := func(from, name string) string {
		list := &absolute
		if !filepath.IsAbs(name) {
			list, name = &relative, filepath.Join(from, name)
		}
		if exists(name, ".") {
			*list = append(*list, name)
		}
		return name
	}
	addReplaced := func(from string, replacements []*modfile.Replace) {
		for _, r := range replacements {
			if r.New.Version == "" {
				add(from, r.New.Path)
			}
		}
	}
	modules := []string{folder}
	workspace, text := readNearest(folder, "go.work")
	if work, err := modfile.ParseWork("go.work", text, nil); err == nil && text != nil {
		addReplaced(add(workspace, "."), work.Replace)
		for _, use := range work.Use {
			modules = append(modules, add(workspace, use.Path))
		}
	}
	for _, module := range modules {
		root, text := readNearest(module, "go.mod")
		if file, err := modfile.Parse("go.mod", text, nil); err == nil {
			addReplaced(root, file.Replace)
		}
	}
	return relative, absolute
}

// readNearest reads a file in a folder or the nearest of its parents. text is nil if there is none.
func readNearest(folder, name string) (in string, text []byte) {
	for !exists(folder, name) && folder != filepath.Dir(folder) {
		folder = filepath.Dir(folder)
	}
	text, _ = os.ReadFile(filepath.Join(folder, name))
	return folder, text
}

// projectRoot returns the root of the Git repository that contains folder, or else the root of its outermost module, or
// else folder. Tests need more than their own folder: go.mod, the programs that they start, and the Git history.
func projectRoot(folder string) string {
	root := folder
	for ; folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
		if exists(folder, ".git") {
			return folder
		}
		if exists(folder, "go.mod") || exists(folder, "go.work") {
			root = folder
		}
	}
	return root
}

func exists(folder, name string) bool {
	_, err := os.Stat(filepath.Join(folder, name))
	return err == nil
}

func contains(folder, name string) bool {
	below, err := filepath.Rel(folder, name)
	return err == nil && filepath.IsLocal(below)
}

func isMounted(mounts []mount, name string) bool {
	return slices.ContainsFunc(mounts, func(m mount) bool { return contains(m.host, name) })
}
