package gotest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/windtunnel/windtunnel/internal/base/yamlfile"
)

// acceptedFile lists, beside the failure files of a package, those that are no reason to fail.
const acceptedFile = "accepted.yaml"

// Accepted has the reason for each failure that is accepted, by the path of its file.
type Accepted map[string]string

// ReadAccepted returns the accepted failures of a folder:
//
//	format: 1
//	accepted:
//	  counter.TestLoadsOnce-780c.json: both values are the same
func ReadAccepted(folder string) (Accepted, error) {
	path := filepath.Join(folder, acceptedFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	root, err := yamlfile.Parse(path, text)
	if err != nil {
		return nil, err
	}
	pairs, err := root.Pairs()
	if err != nil || !root.IsMapping() {
		return nil, errors.Join(err, root.Errorf("", "must have the keys format and accepted"))
	}
	accepted, format := Accepted{}, ""
	for _, p := range pairs {
		switch p.Key {
		case "format":
			format, _ = p.Value.Text()
		case "accepted":
			if err := accepted.read(folder, p.Value); err != nil {
				return nil, err
			}
		default:
			return nil, p.Value.Errorf(p.Key, "unknown; there are format and accepted")
		}
	}
	if format != "1" {
		return nil, root.Errorf("format", "%q, must be 1", format)
	}
	return accepted, nil
}

func (a Accepted) read(folder string, list yamlfile.Node) error {
	if list.Empty() {
		return nil
	}
	pairs, err := list.Pairs()
	if err != nil || !list.IsMapping() {
		return errors.Join(err, list.Errorf("accepted", "must have lines such as FILE.json: the reason"))
	}
	for _, p := range pairs {
		path := filepath.Join(folder, p.Key)
		if _, err := os.Stat(path); err != nil {
			return p.Value.Errorf(p.Key, "there is no such failure file in %s: remove the line", folder)
		}
		reason, _ := p.Value.Text()
		if reason == "" || p.Value.Empty() {
			return p.Value.Errorf(p.Key, "must have a reason")
		}
		a[path] = reason
	}
	return nil
}
