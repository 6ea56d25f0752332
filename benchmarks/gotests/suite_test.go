package main

import (
	"path/filepath"
	"strings"
	"testing"
)

const lines = `{"type":"test","package":"a","test":"TestA","runs":9,"seconds":0.5}
{"type":"test","package":"a","test":"TestB","runs":0,"reason":"two runs with one seed were different"}
{"type":"test","package":"a","test":"TestC","runs":0,` +
	`"reason":"it fails when it runs alone, without any delay: a_test.go:7: bad"}
{"type":"test","package":"a","test":"TestD","runs":0,"reason":"no time was left for it","seconds":0.25}
{"type":"test","package":"a","test":"TestE","runs":0,"reason":"a run takes longer than 10s"}
{"type":"failure","package":"a","test":"TestA","kind":"deadlock","key":"deadlock at a.go:3",` +
	`"message":"all wait\nmore","times":2,"runs":9,"native":{"places":[],"runs":20,"failed":19}}
{"type":"end","base_seed":1,"tests":4,"searched":1,"runs":1234,"failures":1,"seconds":60}
`

func TestTableCountsWhatWindtunnelPrints(t *testing.T) {
	folder := t.TempDir()
	m := modules[0]
	r := result{Module: m.path, Version: m.version, Machine: "A machine.", Native: native{Passed: 4, Seconds: 30}}
	if err := r.read([]byte(lines)); err != nil {
		t.Fatal(err)
	}
	r.Found = append(r.Found, finding{Test: "TestA", Replays: true})
	if err := r.write(folder); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := printSuites(&out, folder); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"A machine.",
		"| " + m.path + " " + m.version + " | 5 | 4 | 3 | 2 | 30.0 s | 0.8 s | 1,234 | 1 |",
		"TestA: deadlock: deadlock at a.go:3: all wait; in 2 of 9 runs; 19 of 20 runs of plain go test fail",
		"TestC is not searched: it fails when it runs alone, without any delay: a_test.go:7: bad",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is missing in\n%s", want, &out)
		}
	}
}

func TestResultWithoutTotalsIsAnError(t *testing.T) {
	cut := lines[:strings.Index(lines, `{"type":"end"`)]
	if err := new(result).read([]byte(cut)); err == nil {
		t.Error("a search that was cut off counts as a whole one")
	}
}

func TestEachModuleHasAFolderOfItsOwn(t *testing.T) {
	names := map[string]bool{}
	for _, m := range modules {
		if name := m.name(); names[name] || filepath.Base(name) != name {
			t.Errorf("%s: its folder would be %q", m.path, name)
		}
		names[m.name()] = true
	}
	if len(names) < 20 {
		t.Errorf("%d modules, want at least 20", len(names))
	}
}
