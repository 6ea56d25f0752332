package outfile

import (
	"io/fs"
	"os"
)

// keepAccess does nothing: a new file gets the access control list of its directory.
func keepAccess(*os.File, fs.FileInfo) error { return nil }
