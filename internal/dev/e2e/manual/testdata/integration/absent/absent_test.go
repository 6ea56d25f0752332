package absent

import (
	"fmt"
	"os"
	"testing"
)

func TestMain(m *testing.M) {
	if os.Getenv("ABSENT_URL") == "" {
		fmt.Println("ABSENT_URL is not set")
		return
	}
	m.Run()
}

func TestNothing(t *testing.T) { t.Fatal("it has run") }
