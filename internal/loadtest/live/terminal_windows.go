package live

import (
	"os"

	"golang.org/x/sys/windows"
)

// supportsEscapes lets a console interpret escape sequences. Consoles before Windows 10 cannot.
func supportsEscapes(file *os.File) bool {
	var mode uint32
	console := windows.Handle(file.Fd())
	return windows.GetConsoleMode(console, &mode) == nil &&
		windows.SetConsoleMode(console, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) == nil
}
