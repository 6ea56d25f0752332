package nodecmd

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/windtunnel/windtunnel/internal/base/yamlfile"
)

// LoadConfig reads a node's --config FILE: flags by name, each with one value, which is kept as typed. The command line
// takes precedence over the environment, and the environment over the file. A name that is no command's flag is an
// error.
func LoadConfig(r io.Reader) (kong.Resolver, error) {
	name := "config file"
	if file, is := r.(*os.File); is {
		name = file.Name()
	}
	data, err := yamlfile.ReadAll(r)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	root, err := yamlfile.Parse(name, data)
	if err != nil || root.Empty() {
		return &configFile{}, err
	}
	if !root.IsMapping() {
		return nil, root.Errorf("", "must be flags with values, like listen: 127.0.0.1:7400")
	}
	pairs, err := root.Pairs()
	return &configFile{flags: pairs}, err
}

// configFile gives kong the values of flags.
type configFile struct {
	flags []yamlfile.Pair
}

// Validate is called once for the whole command line, before it is known which command runs.
func (c *configFile) Validate(app *kong.Application) error {
	var known []string
	for _, command := range app.Leaves(true) {
		for _, flag := range command.Flags {
			known = append(known, flag.Name)
		}
	}
	for _, p := range c.flags {
		if slices.Contains(known, p.Key) {
			continue
		}
		if dashed := strings.ReplaceAll(strings.TrimLeft(p.Key, "-"), "_", "-"); slices.Contains(known, dashed) {
			return p.KeyAt.Errorf(p.Key, "no command has such a flag: write %s", dashed)
		}
		return p.KeyAt.Errorf(p.Key, "no command has such a flag")
	}
	return nil
}

// Resolve returns a flag's value, or nil when the file does not have one.
func (c *configFile) Resolve(_ *kong.Context, _ *kong.Path, flag *kong.Flag) (any, error) {
	i := slices.IndexFunc(c.flags, func(p yamlfile.Pair) bool { return p.Key == flag.Name })
	if i < 0 {
		return nil, nil
	}
	for _, name := range flag.Envs { // kong would check the environment last
		if _, set := os.LookupEnv(name); set {
			return nil, nil
		}
	}
	value := c.flags[i].Value
	text, isText := value.Text()
	switch {
	case !isText:
		return nil, value.Errorf(flag.Name, "must be one value")
	case text == "":
		return nil, nil
	}
	return text, nil
}
