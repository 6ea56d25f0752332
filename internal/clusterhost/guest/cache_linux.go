package guest

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// An entry of the cache that nobody has used for maxUnused is removed when another one is added.
const maxUnused = 5 * 24 * time.Hour

// digest returns a short hash of some texts.
func digest(texts ...string) string {
	hash := sha256.New()
	for _, text := range texts {
		fmt.Fprintf(hash, "%d %s", len(text), text)
	}
	return fmt.Sprintf("%.12x", hash.Sum(nil))
}

// cached returns the path of an entry of the user's cache. If it is missing, create makes it at another path. Several
// processes may do that at once.
func cached(name string, create func(path string) error) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	cache = filepath.Join(cache, "windtunnel", "servers")
	path, now := filepath.Join(cache, name), time.Now()
	if _, err := os.Stat(path); err == nil {
		_ = os.Chtimes(path, now, now) // the cache may be read-only
		return path, nil
	}
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return "", err
	}
	trimCache(cache, now)
	draft, err := os.MkdirTemp(cache, "draft")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(draft)
	if err := create(filepath.Join(draft, name)); err != nil {
		return "", err
	}
	if err := os.Rename(filepath.Join(draft, name), path); err != nil {
		if _, missing := os.Stat(path); missing != nil { // otherwise another process was faster
			return "", err
		}
	}
	return path, nil
}

func trimCache(cache string, now time.Time) {
	entries, _ := os.ReadDir(cache) // what is not removed now is removed later
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && now.Sub(info.ModTime()) > maxUnused {
			// It is renamed first, so that nobody finds a part of it.
			old := filepath.Join(cache, "old-"+digest(entry.Name()))
			if err := os.Rename(filepath.Join(cache, entry.Name()), old); err == nil {
				os.RemoveAll(old)
			}
		}
	}
}
