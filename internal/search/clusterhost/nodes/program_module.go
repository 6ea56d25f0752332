package nodes

import (
	"debug/elf"
	"debug/gosym"
	"path/filepath"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
)

// moduleOf returns the folder of the module that a binary was built from, or "" if that is not known.
func (p *Programs) moduleOf(binary string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	folder, known := p.modules[binary]
	if !known {
		if p.modules == nil {
			p.modules = map[string]string{}
		}
		folder = moduleAbove(mainFile(binary))
		p.modules[binary] = folder
	}
	return folder
}

// mainFile returns the source file of a binary's main function, or "".
func mainFile(binary string) string {
	file, err := elf.Open(binary)
	if err != nil {
		return ""
	}
	defer func() { _ = file.Close() }() // The file was only read.
	lines, text := file.Section(".gopclntab"), file.Section(".text")
	if lines == nil || text == nil {
		return ""
	}
	data, err := lines.Data()
	if err != nil {
		return ""
	}
	table, err := gosym.NewTable(nil, gosym.NewLineTable(data, text.Addr))
	if err != nil {
		return ""
	}
	main := table.LookupFunc("main.main")
	if main == nil {
		return ""
	}
	name, _, _ := table.PCToLine(main.Entry)
	return name
}

// moduleAbove returns the nearest folder above a file that has a go.mod, or "".
func moduleAbove(file string) string {
	if !filepath.IsAbs(file) {
		return ""
	}
	return gotool.ModuleOf(file)
}
