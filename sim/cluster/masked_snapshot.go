package cluster

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// snapshot holds the tables of the database after some requests, and the responses to these requests.
type snapshot struct {
	// tables has the rows of each table. A response is stored as a table with one value.
	tables map[string][][]string
	failed map[int]error // the errors of the failed requests, by request number
}

func newSnapshot() snapshot { return snapshot{map[string][][]string{}, map[int]error{}} }

const responsePrefix = "the response to request "

func responseTable(request int) string { return fmt.Sprint(responsePrefix, request+1) }

func (s snapshot) addResponse(request int, response string, err error) {
	if err != nil {
		s.failed[request] = err
		return
	}
	s.tables[responseTable(request)] = [][]string{{response}}
}

func (s snapshot) response(request int) string {
	if err := s.failed[request]; err != nil {
		return err.Error()
	}
	return s.tables[responseTable(request)][0][0]
}

const listTables = `SELECT oid::regclass FROM pg_class WHERE relkind = 'r' AND relpersistence <> 't'
	AND relnamespace::regnamespace::text NOT IN ('pg_catalog', 'information_schema') ORDER BY relname, oid`

func (s snapshot) addTables(db *Postgres) {
	db.c.t.Helper()
	session, conn := db.connect()
	defer conn.Close()
	names := db.query(session, listTables)[0].Values
	var sql strings.Builder
	sql.WriteString("BEGIN ISOLATION LEVEL REPEATABLE READ;")
	for _, name := range names {
		fmt.Fprintf(&sql, "SELECT * FROM ONLY %s;", name[0]) // the server has already quoted the table's name
	}
	for i, rows := range db.query(session, sql.String()+"COMMIT") {
		s.tables["table "+names[i][0]] = rows.Values
	}
}

// wordPattern matches a word. Values are compared word by word, so that a timestamp in a JSON document can be ignored
// without ignoring the rest of the document.
var wordPattern = regexp.MustCompile(`[^\s,"'{}\[\]()]+`)

// wordPlace identifies a word position within the values of one column.
type wordPlace struct {
	table        string
	column, word int
}

// words returns the words at each position, sorted.
func (s snapshot) words() map[wordPlace][]string {
	all := map[wordPlace][]string{}
	for table, rows := range s.tables {
		for _, row := range rows {
			for column, value := range row {
				for i, word := range wordPattern.FindAllString(value, -1) {
					place := wordPlace{table, column, i}
					all[place] = append(all[place], word)
				}
			}
		}
	}
	for _, words := range all {
		slices.Sort(words)
	}
	return all
}

// volatile returns the word positions whose words differ in again, which is another run of the same requests.
func (s snapshot) volatile(again snapshot) map[wordPlace]bool {
	places, others := map[wordPlace]bool{}, again.words()
	for place, words := range s.words() {
		places[place] = !slices.Equal(words, others[place])
	}
	return places
}

// rows counts the rows of a table, with * for the words that are not compared.
func (s snapshot) rows(table string, ignored map[wordPlace]bool) map[string]int {
	counts := map[string]int{}
	for _, row := range s.tables[table] {
		var values []string
		for column, value := range row {
			place := wordPlace{table, column, -1}
			values = append(values, wordPattern.ReplaceAllStringFunc(value, func(word string) string {
				place.word++
				if ignored[place] {
					return "*"
				}
				return word
			}))
		}
		counts[strings.Join(values, valueSeparator)]++
	}
	return counts
}

// valueSeparator cannot be in a value of PostgreSQL.
const valueSeparator = "\x00"

// difference describes a table or a response in which two snapshots differ. subject is its name, and own and other
// describe the differing rows of each snapshot.
type difference struct{ subject, own, other string }

// differences compares the tables, and the responses that this snapshot has.
func (s snapshot) differences(other snapshot, ignored map[wordPlace]bool) (all []difference) {
	tables := maps.Clone(other.tables)
	maps.DeleteFunc(tables, func(name string, _ [][]string) bool { return strings.HasPrefix(name, responsePrefix) })
	maps.Copy(tables, s.tables)
	for _, table := range slices.Sorted(maps.Keys(tables)) {
		own, others := s.rows(table, ignored), other.rows(table, ignored)
		if !maps.Equal(own, others) {
			all = append(all, difference{table, describeRows(own, others), describeRows(others, own)})
		}
	}
	return all
}

// describeRows lists the first rows in own whose count differs in others.
func describeRows(own, others map[string]int) string {
	const maxRows = 3
	var shown []string
	for _, row := range slices.Sorted(maps.Keys(own)) {
		if own[row] == others[row] {
			continue
		}
		text := fmt.Sprintf("(%.120s)", strings.ReplaceAll(row, valueSeparator, ", "))
		if own[row] > 1 {
			text += fmt.Sprintf(" %d times", own[row])
		}
		shown = append(shown, text)
	}
	switch {
	case len(shown) == 0:
		return "nothing"
	case len(shown) > maxRows:
		return fmt.Sprintf("%s and %d more", strings.Join(shown[:maxRows], " "), len(shown)-maxRows)
	}
	return strings.Join(shown, " ")
}
