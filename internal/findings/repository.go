package findings

import (
	"os"
	"path/filepath"
)

// inRepository returns the name of a file from the root of its repository, where GitHub looks for it. name is relative
// to the module of the working directory. One that does not exist there, such as a file of another module, is kept.
func inRepository(name string) string {
	here, err := os.Getwd()
	if err != nil {
		return name
	}
	module, repository := ModuleOf(here), folderWith(here, ".git")
	path := filepath.Join(module, filepath.FromSlash(name))
	if _, err := os.Stat(path); err != nil || module == "" || repository == "" {
		return name
	}
	short, err := filepath.Rel(repository, path)
	if err != nil || !filepath.IsLocal(short) {
		return name
	}
	return filepath.ToSlash(short)
}

// ModuleOf returns the root of the module that an absolute folder belongs to, or "".
func ModuleOf(folder string) string { return folderWith(folder, "go.mod") }

// folderWith returns the nearest folder, from this one up, that has an entry; "" if there is none.
func folderWith(folder, entry string) string {
	for filepath.IsAbs(folder) {
		if _, err := os.Lstat(filepath.Join(folder, entry)); err == nil {
			return folder
		}
		above := filepath.Dir(folder)
		if above == folder {
			break
		}
		folder = above
	}
	return ""
}
