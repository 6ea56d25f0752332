package datafile_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/unicode"

	"github.com/windtunnel/windtunnel/core/load/datafile"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// clean is a small table as standard CSV. Other forms of the same table must be read in the same way.
const clean = "name,city,price\nMüller,\"Köln, Süd\",12.50\n\"5\"\" pipe\",,3\nBo,Rom,-0.75\n"

func encoded(t *testing.T, e encoding.Encoding, text string) string {
	t.Helper()
	out, err := e.NewEncoder().String(text)
	require.NoError(t, err)
	return out
}

func crlf(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }

// The cases are the same table in the different forms in which programs and people save it.
func TestOneTableIsReadAlikeHoweverItWasSaved(t *testing.T) {
	want, err := datafile.Parse([]byte(clean), datafile.Options{})
	require.NoError(t, err)
	require.Equal(t, []string{"name", "city", "price"}, want.Columns)
	require.Equal(t, [][]string{
		{"Müller", "Köln, Süd", "12.50"}, {`5" pipe`, "", "3"}, {"Bo", "Rom", "-0.75"},
	}, want.Rows)

	german := "name;city;price\nMüller;Köln, Süd;12,50\n\"5\"\" pipe\";;3\nBo;Rom;-0,75\n"
	tabs := "name\tcity\tprice\nMüller\tKöln, Süd\t12.50\n\"5\"\" pipe\"\t\t3\nBo\tRom\t-0.75\n"
	for name, c := range map[string]struct {
		text    string
		options datafile.Options
	}{
		"Excel, CSV UTF-8":           {text: "\ufeff" + crlf(clean)},
		"Excel in German, CSV UTF-8": {text: "\ufeff" + crlf(german)},
		"Excel in German, CSV": {
			encoded(t, charmap.Windows1252, crlf(german)), datafile.Options{Encoding: "windows-1252"},
		},
		"Excel, CSV for Macintosh": {
			encoded(t, charmap.Macintosh, strings.ReplaceAll(clean, "\n", "\r")),
			datafile.Options{Encoding: "macintosh"},
		},
		"Excel, Unicode text": {
			text: encoded(t, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), crlf(tabs)),
		},
		"UTF-16 without byte order mark": {text: encoded(t, unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), tabs)},
		"Google Sheets":                  {text: strings.TrimSuffix(crlf(clean), "\r\n")},
		"with a line for Excel":          {text: "sep=;\r\n" + crlf(german)},
		"every value in quotes": {text: `"name","city","price"` + "\n" + `"Müller","Köln, Süd","12.50"` + "\n" +
			`"5"" pipe","","3"` + "\n" + `"Bo","Rom","-0.75"`},
		"empty rows and columns": {text: "\n;;;;\nname;city;price;;\nMüller;Köln, Süd;12,50;;\n;;;;\n\n" +
			"\"5\"\" pipe\";;3;;\nBo;Rom;-0,75\n;;;;\n \n"},
		"an empty column inside": {
			text: "name;;city;price\nMüller;;Köln, Süd;12,50\n\"5\"\" pipe\";;;3\nBo;;Rom;-0,75\n",
		},
		"spaces": {
			text: " name , city ,price\nMüller, \"Köln, Süd\",12.50 \n\"5\"\" pipe\",  , 3\nBo , Rom,\t-0.75\n",
		},
		"bars": {text: "name|city|price\nMüller|Köln, Süd|12.50\n\"5\"\" pipe\"||3\nBo|Rom|-0.75\n"},
		"without titles": {
			clean[strings.Index(clean, "\n")+1:], datafile.Options{Columns: []string{"name", "city", "price"}},
		},
		"with titles and names": {clean, datafile.Options{Columns: []string{"Name", "City", "Price"}}},
		"another separator":     {strings.ReplaceAll(tabs, "\t", "~"), datafile.Options{Separator: '~'}},
	} {
		got, err := datafile.Parse([]byte(c.text), c.options)
		require.NoError(t, err, name)
		require.Equal(t, want.Rows, got.Rows, name)
		require.True(t, slices.EqualFunc(want.Columns, got.Columns, strings.EqualFold), "%s: %v", name, got.Columns)
	}
}

func TestNotesAboveATableAreSkipped(t *testing.T) {
	table := "name;city;age\nann;Rome;7\nbob;Oslo;8\n"
	for _, text := range []string{
		"Users of 2026;;\n" + table, "Users of 2026\n" + table, "Users of 2026\n\n" + table, ";;years\n" + table,
		"Users\nExported 2026-01-02, 10:00\n\n" + table, "Users;;\nby Ann;;\n;;\n" + table,
		"Users\n" + strings.ReplaceAll(table, ";", ","), "Users\n\n" + strings.ReplaceAll(table, ";", "\t"),
	} {
		got, err := datafile.Parse([]byte(text), datafile.Options{})
		require.NoError(t, err, text)
		require.Equal(t, []string{"name", "city", "age"}, got.Columns, text)
		require.Equal(t, [][]string{{"ann", "Rome", "7"}, {"bob", "Oslo", "8"}}, got.Rows, text)
		got, err = datafile.Parse([]byte(text), datafile.Options{Columns: []string{"Name", "City", "Age"}})
		require.NoError(t, err, text)
		require.Len(t, got.Rows, 2, text)
	}
	for _, column := range []string{
		"address\nMain St 5, Springfield\nOak 3, Rome\nElm 2, Oslo\n", "text\na, b\n\nc, d\n", "at\n1, 2\n3, 4\n",
	} {
		got, err := datafile.Parse([]byte(column), datafile.Options{})
		require.NoError(t, err)
		require.Len(t, got.Columns, 1, column)
	}
}

func TestJSONIsReadLikeCSV(t *testing.T) {
	want := &datafile.File{
		Columns: []string{"id", "more", "name"}, HasTitles: true, JSON: []string{"id", "more"},
		Rows: [][]string{{"1", "", "Müller"}, {"12.50", `{"a":[1,2]}`, "<b>"}, {"true", "", ""}},
	}
	rows := []string{
		`{"id": 1, "name": "Müller"}`, `{"name":"<b>","id":12.50,"more":{"a": [1, 2]}}`, `{"id":true,"name":null}`,
	}
	for _, text := range []string{
		strings.Join(rows, "\n"),
		"\ufeff" + strings.Join(rows, "\r\n\r\n") + "\r\n",
		"\n[" + strings.Join(rows, ",\n") + "]\n",
	} {
		got, err := datafile.Parse([]byte(text), datafile.Options{})
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
}

func TestDecimalCommasAreConvertedOnlyWhereTheyCanBeNothingElse(t *testing.T) {
	const text = "a;b;c;d\n1,5;1,5;1.234;1.234,5\n;x;2.000;-7\n+2,25;2,5;3;0,5\n"
	got, err := datafile.Parse([]byte(text), datafile.Options{})
	require.NoError(t, err)
	require.Equal(t, [][]string{
		{"1.5", "1,5", "1.234", "1234.5"}, {"", "x", "2.000", "-7"}, {"+2.25", "2,5", "3", "0.5"},
	}, got.Rows)
	got, err = datafile.Parse([]byte(text), datafile.Options{KeepCommas: true})
	require.NoError(t, err)
	require.Equal(t, "1,5", got.Rows[0][0])
}

func TestAFileWithOneColumnNeedsNoSeparator(t *testing.T) {
	got, err := datafile.Parse([]byte("address\nMain St 5, Springfield\n\n\"a;b\"\n"), datafile.Options{})
	require.NoError(t, err)
	require.Equal(t, [][]string{{"Main St 5, Springfield"}, {"a;b"}}, got.Rows)
}

func TestAFileThatIsNotUnderstoodNamesLineAndRemedy(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"", "it is empty"},
		{" \r\n\t\n", "it is empty"},
		{";;\n;;\n", "only empty rows"},
		{"email,password\n", "no rows below"},
		{"a,b\n1,2\n1,2,3\n", "line 3: 3 values for 2 columns"},
		{"a,b\n\n1,\"x\n2\",3\n", "line 3: 3 values for 2 columns"},
		{"a,b\n1,5\" pipe\n", "line 2: a quote is misplaced"},
		{"a,b\n1,\"open\n2,3\n4,5\n", "line 2: a quote that starts here has no end"},
		{"Users;\nname;city\nx;y\nz;w\n", "line 1: it does not name every column. The names seem to be in line 2"},
		{"name;;age\nx;y;1\nz;w;2\n", "line 1: column 2 has no name"},
		{";name\n0;x\n1;y\n", "line 1: column 1 has no name"},
		{";score\nann;x\nbob;7\n", "line 1: column 1 has no name"},
		{"name;;age\nann;x;y\nbob;z;7\n", "line 1: column 2 has no name"},
		{"name;\nx;1\ny;2\n", "line 1: column 2 has no name"},
		{"a,A\n1,2\n", `columns 1 and 2 are both called "A"`},
		{"a,b\nM\xfcller,1\n", `line 2: "M\xfc" is not UTF-8: save the file as "CSV UTF-8", or name its encoding`},
		{"PK\x03\x04rest", "it is a spreadsheet or archive"},
		{"a,b\n1,\x00\n", "line 2: it has a zero byte"},
		{"{\"a\":1}\n{\"a\":\n", "line 2: the last object has no end"},
		{"{\"a\":1}\n\n[1]\n", "line 3: "},
		{"[{\"a\":1},\n{\"a\":2}", "the array has no end"},
		{"[{\"a\":1}]\n{\"a\":2}", "text after the array"},
		{"{\"a\":1}\nnull\n", "must be an object"},
	} {
		_, err := datafile.Parse([]byte(c.text), datafile.Options{})
		require.ErrorContains(t, err, c.want, "%q", c.text)
	}
	_, err := datafile.Parse([]byte("a\n1"), datafile.Options{Encoding: "klingon"})
	require.ErrorContains(t, err, `encoding "klingon": must be a name like`)
	text := encoded(t, japanese.ShiftJIS, "名前\n山田\n")
	got, err := datafile.Parse([]byte(text), datafile.Options{Encoding: "Shift_JIS"})
	require.NoError(t, err)
	require.Equal(t, "山田", got.Rows[0][0])
}

func TestAFileThatIsTooLargeIsRefusedBeforeItIsRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "large.csv")
	file, err := os.Create(path)
	require.NoError(t, err)
	require.NoError(t, file.Truncate(1<<40)) // sparse: it has no content to read
	require.NoError(t, file.Close())
	_, err = datafile.Read(path, datafile.Options{})
	require.ErrorContains(t, err, "1048576 MiB: must be at most 32 MiB")
	_, err = datafile.Read(path+"x", datafile.Options{})
	require.EqualError(t, err, syscall.ENOENT.Error())
	_, err = datafile.Read(filepath.Dir(path), datafile.Options{})
	require.Error(t, err)
}

func FuzzParse(f *testing.F) {
	var seeds [][]byte
	for _, text := range []string{
		clean, "a;b\n1,5;x", "[{\"a\":1}]", "{\"a\":1}\n{}", "sep=\t\na\tb\n1\t2", "\"", "a\r\r\nb",
	} {
		seeds = append(seeds, []byte(text))
	}
	need.AddSeeds(f, seeds...)
	f.Fuzz(func(t *testing.T, data []byte) {
		file, err := datafile.Parse(data, datafile.Options{})
		if err != nil {
			require.NotEmpty(t, err.Error())
			return
		}
		require.NotEmpty(t, file.Rows)
		for _, row := range file.Rows {
			require.Len(t, row, len(file.Columns))
		}
	})
}

func TestThousandsHaveNoSeparatorsInRequests(t *testing.T) {
	for _, text := range []string{"1.234,50", "1 234,50", "1\u00a0234,50", "1\u202f234,50"} {
		got, err := datafile.Parse([]byte("name;price\na;"+text+"\nb;2\n"), datafile.Options{})
		require.NoError(t, err)
		require.Equal(t, [][]string{{"a", "1234.50"}, {"b", "2"}}, got.Rows, text)
	}
}

func TestARowOfUnitsOrTotalsIsReported(t *testing.T) {
	// Each file is mapped to the line that gets a warning, or to 0 if there is no warning.
	for text, line := range map[string]int{
		"item,weight,price\n,kg,EUR\nnut,1,2.5\nbolt,3,4\n":       2,
		"Stock\n\nitem;weight\ntext;[kg]\nnut;1,5\nbolt;3\n":      4,
		"item,weight\nnut,1\nbolt,3\npin,4\n":                     0,
		"item,size\nnut,S\nbolt,M\npin,4\n":                       0,
		"name,mail,sum\nAnn,a@b,12.50\nBen,b@b,7\nTotal,,19.50\n": 4,
		"name;sum\nAnn;12,50\nBen;7\n\nSumme:;19,50 €\n":          5,
		"name,sum\nAnn,12.50\nBen,7\n,19.5\n":                     4,
		"name,sum\nAnn,1\nBen,2\nCy,3\n":                          0,
		"name,sum\nAnn,1\nBen,2\n,4\n":                            0,
		"function,n\nsum,1\nmax,2\naverage,4\n":                   0,
		"id,size\n1,XL\n2,40\n3,42\n":                             0,
	} {
		warned := 0
		_, err := datafile.Parse([]byte(text), datafile.Options{Warn: func(e *datafile.Error) { warned = e.Line }})
		require.NoError(t, err, text)
		require.Equal(t, line, warned, text)
	}
}

func TestOnlyAFileBeyondTheBoundsIsTooLarge(t *testing.T) {
	path := filepath.Join(t.TempDir(), "users.csv")
	require.NoError(t, os.WriteFile(path, []byte("a,b\n1,2\n1,2,3\n"), 0o600))
	_, err := datafile.Read(path, datafile.Options{})
	require.ErrorContains(t, err, "line 3: ")
	require.NotErrorIs(t, err, datafile.ErrTooLarge)

	require.NoError(t, os.Truncate(path, datafile.MaxFile+1))
	_, err = datafile.Read(path, datafile.Options{})
	require.ErrorIs(t, err, datafile.ErrTooLarge)
	require.NotErrorIs(t, err, os.ErrNotExist)
	require.NotContains(t, err.Error(), "line 0")
}
