package narrative

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// A report shortens a long SQL statement, but keeps the column that the failure message names: here, stock.
func TestALongStatementKeepsTheNamedColumn(t *testing.T) {
	around := func(other, named string) string {
		return strings.Repeat(other+", ", 20) + named + strings.Repeat(", "+other, 20)
	}
	row := "(" + around("'x, stock'", "7") + ")"
	for _, c := range []struct{ text, result, want string }{
		{
			"UPDATE items SET " + around("`note`='x, stock'", "`stock`=7") + " WHERE id = 1", "UPDATE 1",
			"UPDATE items SET `note`='x, stock', …, `stock`=7, …, `note`='x, stock' WHERE id = 1: UPDATE 1",
		},
		{
			"SELECT " + around("items.note", `"items"."Stock"`) + " FROM items", row,
			`SELECT items.note, …, "items"."Stock", …, items.note FROM items: ('x, stock', …, 7, …, 'x, stock')`,
		},
		{
			"INSERT INTO items (" + around("note", "stock") + ") VALUES " + row, "INSERT 1",
			"INSERT INTO items (note, …, stock, …, note) VALUES ('x, stock', …, 7, …, 'x, stock'): INSERT 1",
		},
		{"SELECT a, b, stock, c FROM items", "(1, 2, 3, 4)", "SELECT a, b, stock, c FROM items: (1, 2, 3, 4)"},
	} {
		text, result := Statement{Text: c.text, Result: c.result, message: "table items: stock is 7"}.shortened()
		require.Equal(t, c.want, text+": "+result)
	}
}

func TestReportPrefersTheUpdateThatWroteTheWrongValue(t *testing.T) {
	r := runOfStatements("1 SELECT * FROM carts", "2 SELECT * FROM items", "1 UPDATE items SET stock = 0",
		"2 UPDATE items SET price = 2, stock = 7", "2 DELETE FROM carts")
	shown := narrator{}.statements(r, &explore.Failure{At: time.Second, Message: "table items: stock is 7"})
	require.EqualValues(t, "lost update", shown.Anomaly)
	require.Equal(t, "UPDATE items SET price = 2, stock = 7", shown.Shown[len(shown.Shown)-1].Text)
}
