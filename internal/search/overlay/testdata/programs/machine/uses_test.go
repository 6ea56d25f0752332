package machine

import (
	"io/fs"
	"os"
	"testing"
)

func TestFolder(*testing.T) { observe(os.Getenv("PWD")) }

func TestLists(*testing.T) { fs.ReadDir(os.DirFS(os.Getenv("FOLDER")), ".") }
