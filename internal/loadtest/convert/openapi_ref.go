package convert

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// files holds the files of an OpenAPI description, and resolves its references ($ref). It follows only the references
// that a request needs.
type files struct {
	parser
	main      string          // path of the first file
	roots     []*node         // in the order in which they were read
	targets   map[*node]*node // the target of each $ref field that was followed
	onRefPath map[*node]bool  // nodes on the path to a reference's target, such as a file with many schemas
	err       error           // the first error; the conversion continues as if the reference were missing
}

func (f *files) fail(err error) {
	if f.err == nil {
		f.err = err
	}
}

// resolve returns the object that n is or refers to.
func (f *files) resolve(n *node) *node {
	start := n
	for range maxInputDepth {
		if !n.peek("$ref").is(kindString) {
			return n
		}
		n = f.follow(n.field("$ref"))
	}
	f.fail(fmt.Errorf("%s: the references form a cycle", start.path()))
	return nil
}

// follow returns the target of a $ref field.
func (f *files) follow(ref *node) *node {
	target, known := f.targets[ref]
	if !known {
		var err error
		if target, err = f.find(ref); err != nil {
			f.fail(fmt.Errorf("%s: %q: %w", ref.path(), ref.scalar, err))
		}
		f.targets[ref] = target
	}
	return target
}

// fromPointer unescapes a token of a JSON pointer.
var fromPointer = strings.NewReplacer("~1", "/", "~0", "~")

func (f *files) find(ref *node) (*node, error) {
	name, pointer, _ := strings.Cut(ref.text(), "#")
	if unescaped, err := url.PathUnescape(pointer); err == nil {
		pointer = unescaped
	}
	if pointer != "" && pointer[0] != '/' {
		return nil, errors.New("anchors are not supported: write a JSON pointer, like #/components/schemas/Order")
	}
	n, err := f.file(ref.root(), name)
	if err != nil {
		return nil, err
	}
	for _, token := range strings.Split(pointer, "/")[1:] {
		parent := n
		n = parent.peek(fromPointer.Replace(token))
		if i, err := strconv.Atoi(token); err == nil && parent.is(kindList) && i >= 0 && i < len(parent.children) {
			n = parent.children[i]
		}
		if n == nil {
			return nil, fmt.Errorf("there is no %s", token)
		}
		// The job file lists the nodes that were never read. peek has not marked parent as read; open does.
		if !parent.read {
			parent.open(parent.kind)
			f.onRefPath[parent] = true
		}
	}
	return n, nil
}

// file returns the root node of the file that a reference names. from is the root of the file with the reference.
func (f *files) file(from *node, name string) (*node, error) {
	if name == "" {
		return from, nil
	}
	location, err := url.Parse(name)
	if err != nil {
		return nil, err
	}
	if location.Host != "" || location.Scheme != "" && location.Scheme != "file" {
		return nil, errors.New("it refers to a URL, which is not read: save that file beside it")
	}
	key := filepath.FromSlash(location.Path) // relative to the first file
	path := key
	if !filepath.IsAbs(key) {
		key = filepath.Join(filepath.Dir(from.key), key)
		path = filepath.Join(filepath.Dir(f.main), key)
	}
	for _, root := range f.roots {
		if root.key == key || root.key == "" && path == filepath.Clean(f.main) {
			return root, nil
		}
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	data, err := Read(path, strings.NewReader(""))
	if err != nil {
		return nil, err
	}
	root, err := f.parse(data, true)
	if err != nil {
		return nil, err
	}
	root.key = key
	f.roots = append(f.roots, root)
	return root, nil
}
