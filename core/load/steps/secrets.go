package steps

import "github.com/windtunnel/windtunnel/core/load"

// EachValue implements load.ValueSource.
func (it *iteration) EachValue(visit func(load.Value)) {
	for name, value := range it.row.All {
		visit(load.Value{Name: name, Value: value})
	}
	for _, v := range it.seen {
		visit(v.Value)
	}
}
