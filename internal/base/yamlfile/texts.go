package yamlfile

import (
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Texts calls the function each for every string value, with its path ("workflows[0].rate"), and replaces the value by
// the result. Keys are not replaced. A value under a top-level key that starts with "x-" is visited only where a YAML
// alias refers to it. A value with several aliases is visited once.
func (n Node) Texts(each func(path, text string, n Node) (string, error)) error {
	return n.texts("", map[*yaml.Node]bool{}, each)
}

func (n Node) texts(
	path string, visited map[*yaml.Node]bool, each func(path, text string, n Node) (string, error),
) error {
	if visited[n.yaml] {
		return nil
	}
	visited[n.yaml] = true
	switch n.yaml.Kind {
	case yaml.ScalarNode:
		text, _ := n.Text()
		replaced, err := each(path, text, n)
		if err == nil && replaced != text {
			n.yaml.Value = replaced
		}
		return err
	case yaml.SequenceNode:
		for i, item := range n.yaml.Content {
			if err := n.file.node(item).texts(fmt.Sprintf("%s[%d]", path, i), visited, each); err != nil {
				return err
			}
		}
	case yaml.MappingNode:
		for i := 0; i+1 < len(n.yaml.Content); i += 2 {
			key := n.yaml.Content[i].Value
			below := strings.TrimPrefix(path+"."+key, ".")
			if n.yaml.Content[i].ShortTag() == "!!merge" {
				below = path
			} else if path == "" && strings.HasPrefix(key, "x-") {
				continue
			}
			if err := n.file.node(n.yaml.Content[i+1]).texts(below, visited, each); err != nil {
				return err
			}
		}
	}
	return nil
}
