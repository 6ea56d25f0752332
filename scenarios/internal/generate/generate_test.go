package generate

import (
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/jobspec"
	"github.com/windtunnel/windtunnel/core/load/rows"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/corelib/gateconfig"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// A feature that no generated job or policy has is never tested under faults, and the model never checks it.
func TestEveryFieldIsDrawn(t *testing.T) {
	drawn := map[string]bool{}
	for seed := range uint64(200) {
		outcome := check.Execute(check.Settings{Name: "draw", Chooser: choice.NewSeeded(seed)}, func(r *check.Run) {
			spec := NewJobs(r, topo.Shape{Datacenters: 2, Workers: 2, Cores: 2}, nil, nil).Job("j")
			rights := NewPolicy(r).Rights(topo.Client(2))
			if rights.Check != nil {
				_ = rights.Check(&spec) // called only for the fields that it adds to spec
			}
			mark(drawn, reflect.ValueOf(spec))
			mark(drawn, reflect.ValueOf(rights))
		})
		require.Nil(t, outcome.Failure)
	}
	drawn["Iteration.Values"], drawn["Plan.Done"] = true, true   // only a gate sets them
	drawn["Check.Written"], drawn["Upload.Content"] = true, true // they are not transmitted
	for _, field := range fields(reflect.TypeFor[rows.Rows](), []string{"Table.Opened"}) {
		drawn[field] = true
	}
	for _, field := range slices.Concat(fields(reflect.TypeFor[protocol.JobSpec](), nil),
		fields(reflect.TypeFor[gateconfig.Rights](), nil)) {
		assert.True(t, drawn[field], "%s is never drawn", field)
	}
}

// Refusals are tested, too, but most jobs have to run.
func TestMostJobsAreValid(t *testing.T) {
	refused := map[string]int{}
	for seed := range uint64(200) {
		check.Execute(check.Settings{Name: "draw", Chooser: choice.NewSeeded(seed)}, func(r *check.Run) {
			spec := NewJobs(r, topo.Shape{Datacenters: 2, Workers: 2, Cores: 2}, nil, nil).Job("j")
			if err := jobspec.Validate(&spec); err != nil {
				refused[err.Error()]++
				refused["all"]++
			}
		})
	}
	require.Less(t, refused["all"], 40, "%v", refused)
}

// mark records which fields are set in a value, as "Type.Field".
func mark(drawn map[string]bool, v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		mark(drawn, v.Elem())
	case reflect.Slice:
		for i := range v.Len() {
			mark(drawn, v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if !v.Field(i).IsZero() {
				drawn[v.Type().Name()+"."+v.Type().Field(i).Name] = true
				mark(drawn, v.Field(i))
			}
		}
	default:
	}
}

// fields adds the fields of a type, and of all types in it, to a list.
func fields(of reflect.Type, all []string) []string {
	switch of.Kind() {
	case reflect.Pointer, reflect.Slice:
		return fields(of.Elem(), all)
	case reflect.Struct:
		for i := range of.NumField() {
			if name := of.Name() + "." + of.Field(i).Name; !slices.Contains(all, name) {
				all = fields(of.Field(i).Type, append(all, name))
			}
		}
	default:
	}
	return all
}
