package invariant

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/wire"
)

// orderIn decodes a request of a gate to a manager, or of a manager to a worker. It returns nil for any other message.
func orderIn(f *frame) (order wire.Message) {
	switch string(f.method) {
	case protocol.MethodDispatch:
		order = &protocol.Dispatch{}
	case protocol.MethodOpen:
		order = &protocol.Open{}
	case protocol.MethodAdopt:
		order = &protocol.Adopt{}
	case protocol.MethodRun:
		order = &protocol.Run{}
	case protocol.MethodExtend, protocol.MethodAttemptExtend:
		order = &protocol.Extend{}
	case protocol.MethodGateMarks, protocol.MethodWorkerMarks:
		order = &protocol.Marks{}
	}
	if order == nil || f.kind == preloadedFrame || wire.Unmarshal(f.body, order) != nil {
		return nil
	}
	return order
}

// Detailed is like Of, but also tells orders apart by the flags in their parts, such as a mark that closes a stream.
func (k MessageKinds) Detailed(message []byte) string {
	kind, f := k.Of(message), k.read(message)
	var flags []string
	eachSet(reflect.ValueOf(orderIn(&f)), "", func(path string, v reflect.Value) {
		if v.Kind() == reflect.Bool && !slices.Contains(flags, path) {
			flags = append(flags, path)
		}
	})
	return kind + strings.Join(flags, "")
}

// describeOrder returns the method of a message, and the fields that are set if it is an order.
func describeOrder(f *frame) string {
	text := fmt.Sprintf("%s, %d bytes", f.method, len(f.body))
	eachSet(reflect.ValueOf(orderIn(f)), "", func(path string, v reflect.Value) {
		text += fmt.Sprintf(", %s %v", path[1:], v)
	})
	return text
}

// eachSet calls yield for the fields of a message that are not zero. It leaves out the specifications of workflows, and
// does not look into the types of other packages.
func eachSet(v reflect.Value, path string, yield func(path string, v reflect.Value)) {
	switch {
	case !v.IsValid() || v.IsZero():
	case v.Kind() == reflect.Pointer:
		eachSet(v.Elem(), path, yield)
	case v.Kind() == reflect.Slice:
		for _, element := range v.Seq2() {
			eachSet(element, path, yield)
		}
	case v.Kind() == reflect.Struct && v.Type().PkgPath() == reflect.TypeFor[protocol.Run]().PkgPath():
		for field, value := range v.Fields() {
			if field.Type != reflect.TypeFor[protocol.WorkflowSpec]() && field.Name != "Target" {
				eachSet(value, path+"."+field.Name, yield)
			}
		}
	default:
		yield(path, v)
	}
}
