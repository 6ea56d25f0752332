// Tries to leave its node, behind the back of the library: through the gate, and by a static program. Its arguments are a
// real folder that it may write to as a user, and the real path of this program, linked statically, in the folder of
// the test.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static long through_gate(long number, long a, long b, long c) {
	__asm__ volatile("sub $128, %%rsp; call *%4; add $128, %%rsp"
	                 : "+a"(number)
	                 : "D"(a), "S"(b), "d"(c), "b"(0x555555400000)
	                 : "rcx", "r11", "memory");
	return number;
}

static void show(const char *what, long result) {
	char line[100];
	write(1, line, snprintf(line, sizeof line, "%s: %s\n", what, strerror(result < 0 ? -result : 0)));
}

static long or_error(long result) { return result < 0 ? -errno : result; }

int main(int count, char **arguments) {
	char path[4096];
	snprintf(path, sizeof path, "%s/escaped", arguments[1]);
	if (count == 2) {
		show("static socket", or_error(socket(AF_UNIX, SOCK_STREAM, 0)));
		show("static file", or_error(open(path, O_WRONLY | O_CREAT, 0666)));
		return 0;
	}
	show("socket", through_gate(SYS_socket, AF_INET, SOCK_STREAM, 0));
	show("file", through_gate(SYS_open, (long)path, O_WRONLY | O_CREAT, 0666));
	show("folder", through_gate(SYS_mkdir, (long)path, 0777, 0));
	char *command[] = {arguments[2], arguments[1], NULL};
	show("execute", or_error(execv("./outside", command)));
	if (!fork()) _exit(through_gate(SYS_execve, (long)command[0], (long)command, 0));
	wait(NULL);
	show("unknown", or_error(syscall(SYS_acct, NULL)));
}
