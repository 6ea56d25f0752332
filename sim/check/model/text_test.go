package model_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/check/model"
)

func TestOperationsAndResponsesAreShownInWords(t *testing.T) {
	for want, value := range map[string]fmt.Stringer{
		"nothing":            model.Maybe[int]{},
		"0":                  model.Some(0),
		"get k":              model.Get{Key: "k"},
		"put k=1":            model.Put[int]{Key: "k", Value: 1},
		"delete k":           model.Delete{Key: "k"},
		"put k=2 if 1":       model.PutIf[int]{Key: "k", Old: model.Some(1), New: 2},
		"put k=2 if nothing": model.PutIf[int]{Key: "k", New: 2},
		"a acquires":         model.Acquire{Owner: "a"},
		"token 3":            model.Granted{Token: 3},
		"held":               model.Held{},
		"a releases":         model.Release{Owner: "a"},
		"expire":             model.Expire{},
		"use token 3":        model.Use{Token: 3},
		"append 1":           model.Append[int]{Value: 1},
		"read from 4":        model.ReadFrom{From: 4},
		"read 2 from 4":      model.ReadFrom{From: 4, Most: 2},
		"enqueue 1":          model.Enqueue[int]{Value: 1},
		"dequeue":            model.Dequeue{},
		"read":               model.Read{},
		"write 1":            model.Write[int]{Value: 1},
		"set 2 if 1":         model.CompareAndSet[int]{Old: 1, New: 2},
		"add 1":              model.Add[int]{Value: 1},
		"remove 1":           model.Remove[int]{Value: 1},
		"contains 1":         model.Contains[int]{Value: 1},
	} {
		require.Equal(t, want, value.String())
	}
}
