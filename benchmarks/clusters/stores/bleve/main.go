// Command bleve stores records as documents of Bleve, a search index. See package records.
package main

import (
	"errors"

	"github.com/blevesearch/bleve/v2"
	index "github.com/blevesearch/bleve_index_api"

	"github.com/windtunnel/windtunnel/benchmarks/clusters/stores/records"
)

func main() { records.Main(open) }

const folder = records.Folder + "/index"

func open(sync bool) (records.Store, error) {
	config := map[string]any{"unsafe_batch": !sync}
	db, err := bleve.OpenUsing(folder, config)
	if errors.Is(err, bleve.ErrorIndexPathDoesNotExist) || errors.Is(err, bleve.ErrorIndexMetaMissing) {
		db, err = bleve.NewUsing(folder, bleve.NewIndexMapping(), bleve.Config.DefaultIndexType,
			bleve.Config.DefaultKVStore, config)
	}
	if err != nil {
		return records.Store{}, err
	}
	return records.Store{
		Put: func(n uint64, content []byte) error {
			return db.Index(string(records.Key(n)), map[string]string{"content": string(content)})
		},
		Get: func(n uint64) (content []byte, err error) {
			document, err := db.Document(string(records.Key(n)))
			if document != nil {
				document.VisitFields(func(f index.Field) { content = f.Value() })
			}
			return content, err
		},
		Close: db.Close,
	}, nil
}
