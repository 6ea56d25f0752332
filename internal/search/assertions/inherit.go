package assertions

import (
	"fmt"
	"os/exec"
)

// Inherit tells the assertion libraries in a command's process where to write, as Env does. It is for a process that
// cannot open our descriptors through /proc, such as a node. The process inherits the descriptors instead.
func (l *Log) Inherit(command *exec.Cmd) {
	if l == nil {
		return
	}
	for _, file := range l.files {
		command.ExtraFiles = append(command.ExtraFiles, file.File)
		descriptor := len(command.ExtraFiles) + 2
		command.Env = append(command.Env, fmt.Sprintf("%s=/proc/self/fd/%d", file.library.reportEnvVar, descriptor))
	}
}
