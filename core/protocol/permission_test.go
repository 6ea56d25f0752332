package protocol

import (
	"go/ast"
	"go/parser"
	"go/token"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
)

// A method that senders does not list would be refused in every cluster that uses certificates.
func TestEachMessageHasASender(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "method.go", nil, 0)
	require.NoError(t, err)
	count := 0
	ast.Inspect(file, func(n ast.Node) bool {
		if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			method, err := strconv.Unquote(literal.Value)
			require.NoError(t, err)
			require.NotEmpty(t, senders(method), "%s is missing in permission.go", method)
			count++
		}
		return true
	})
	require.Greater(t, count, 20)
}

func TestRolesMaySendOnlyTheirMessages(t *testing.T) {
	client, worker := core.Peer{Name: "ann", Role: "client"}, core.Peer{Name: "a1", Role: "worker"}
	require.NoError(t, Permissions{}.Permit(client, MethodSubmit))
	require.NoError(t, Permissions{}.Permit(worker, MethodReport))
	require.EqualError(t, Permissions{}.Permit(worker, MethodSubmit),
		"worker a1 may not send job.submit, only a client may")
	require.EqualError(t, Permissions{}.Permit(client, MethodWorkerRegister),
		"client ann may not send worker.register, only a worker may")
	require.EqualError(t, Permissions{}.Permit(client, "job.steal"), "client ann may not send job.steal")
}
