package nodes

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/windtunnel/windtunnel/internal/search/clusterhost/dockerapi"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/servers"
)

// images chooses the installed servers that stand in for the Docker images that tests ask for. The runs of a search
// share it.
type images struct {
	installed []*servers.Server
	unusable  error // unusable says why other servers of this machine are left out.

	mu      sync.Mutex // mu guards the following fields.
	notices []string   // messages for the user about servers that differ from their images
	taken   int        // how many of the notices Local.Notices has returned
}

func findImages() *images {
	all := &images{}
	all.installed, all.unusable = servers.Installed()
	return all
}

// String lists the installed servers.
func (all *images) String() string {
	var names []string
	for _, p := range all.installed {
		names = append(names, p.Name+" "+p.Version)
	}
	return cmp.Or(strings.Join(names, ", "), "no installed server")
}

const maxNotices = 100

func (all *images) notify(notice string) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if len(all.notices) < maxNotices && !slices.Contains(all.notices, notice) {
		all.notices = append(all.notices, notice)
	}
}

// Notices returns how the servers that runs have started differ from their images. It returns each notice once.
func (l *Local) Notices() []string {
	if l.images == nil {
		return nil
	}
	l.images.mu.Lock()
	defer l.images.mu.Unlock()
	fresh := l.images.notices[l.images.taken:]
	l.images.taken = len(l.images.notices)
	return slices.Sorted(slices.Values(fresh))
}

// choose returns the server for an image, and notes a mismatch. The error is a dockerapi.Refusal.
func (all *images) choose(image dockerapi.Image) (*servers.Server, error) {
	candidates := slices.DeleteFunc(slices.Clone(all.installed), func(p *servers.Server) bool {
		return p.Kind != image.Product.Kind || image.Extension != "" && !p.HasExtension(image.Extension)
	})
	wanted := strings.TrimSpace(image.Product.Name + " " + image.Version)
	if image.Extension != "" {
		wanted += " with the extension " + image.Extension
	}
	if len(candidates) == 0 {
		what := fmt.Sprintf("the image %s (install %s, or add its folder to PATH)", image.Name, wanted)
		if all.unusable != nil {
			what += "; " + strings.ReplaceAll(all.unusable.Error(), "\n", "; ")
		}
		return nil, dockerapi.Refusal(what)
	}
	p, matches := nearest(candidates, image)
	if !matches {
		all.notify(fmt.Sprintf("the image %s runs as the installed %s %s: for its own version, install %s and add "+
			"its folder to PATH", image.Name, p.Name, p.Version, wanted))
	}
	return p, nil
}

// nearest returns the newest server whose version begins with the version that an image asks for, such as 15.18 for 15.
// If there is none, it returns the next newer version, which is most likely to have what a test uses, or else the
// newest. Redis and Valkey replace each other, and so do MySQL and MariaDB.
func nearest(candidates []*servers.Server, image dockerapi.Image) (_ *servers.Server, matches bool) {
	own := slices.DeleteFunc(slices.Clone(candidates), func(p *servers.Server) bool {
		return p.Name != image.Product.Name
	})
	byVersion := func(a, b *servers.Server) int { return slices.Compare(numbersOf(a.Version), numbersOf(b.Version)) }
	if len(own) == 0 {
		return slices.MaxFunc(candidates, byVersion), false
	}
	wanted := numbersOf(image.Version)
	var same, newer []*servers.Server
	for _, p := range own {
		series := numbersOf(p.Version)
		switch slices.Compare(series[:min(len(series), len(wanted))], wanted) {
		case 0:
			same = append(same, p)
		case 1:
			newer = append(newer, p)
		}
	}
	switch {
	case len(same) > 0:
		return slices.MaxFunc(same, byVersion), true
	case len(newer) > 0:
		return slices.MinFunc(newer, byVersion), false
	}
	return slices.MaxFunc(own, byVersion), false
}

// numbersOf returns 15 and 18 for "15.18", and 19 for "19beta1".
func numbersOf(version string) (numbers []int) {
	for part := range strings.FieldsFuncSeq(version, func(r rune) bool { return r == '.' }) {
		digits := len(part) - len(strings.TrimLeft(part, "0123456789"))
		number, _ := strconv.Atoi(part[:digits])
		numbers = append(numbers, number)
	}
	return numbers
}
