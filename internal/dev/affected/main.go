// Command affected prints the packages whose tests a change can affect, for ".ci/run changed COMMIT".
//
// It reads the names of the changed files from its standard input, in the root of the module. A test depends on its
// imports, on the programs that it builds, and on the top-level folders and files that its source mentions.
// The last two are approximations, so a merge still needs all of CI.
//
//simvet:outside a command on a real machine
package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

func main() {
	changed, err := io.ReadAll(os.Stdin)
	if err != nil {
		log.Fatal(err)
	}
	all, err := listPackages()
	if err != nil {
		log.Fatal(err)
	}
	for _, folder := range affected(all, strings.FieldsFunc(string(changed), func(r rune) bool { return r == '\n' })) {
		fmt.Println(folder)
	}
}

func listPackages() (map[string]unit, error) {
	const format = `{{.ImportPath}}|{{join .Deps " "}}|{{join .TestImports " "}} {{join .XTestImports " "}}`
	listed, err := exec.Command("go", "list", "-e", "-tags=long", "-f", format, "./...").Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	all := map[string]unit{}
	for line := range strings.Lines(strings.ReplaceAll(string(listed), "github.com/windtunnel/windtunnel", ".")) {
		parts := strings.Split(line, "|")
		u := unit{deps: strings.Fields(parts[1]), testImports: strings.Fields(parts[2])}
		tests, _ := filepath.Glob(parts[0] + "/*_test.go") // The pattern is valid.
		for _, name := range tests {
			text, err := os.ReadFile(name)
			if err != nil {
				return nil, err
			}
			u.testSource += string(text)
		}
		all[parts[0]] = u
	}
	return all, nil
}
