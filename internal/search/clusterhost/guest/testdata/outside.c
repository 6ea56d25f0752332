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

static long through_gate(long number, long a, long b, long c, long d) {
#ifdef __aarch64__
	register long x8 __asm__("x8") = number, x0 __asm__("x0") = a, x1 __asm__("x1") = b, x2 __asm__("x2") = c;
	register long x3 __asm__("x3") = d;
	__asm__ volatile("blr %1" : "+r"(x0) : "r"(0x5555400000), "r"(x8), "r"(x1), "r"(x2), "r"(x3) : "x30", "memory");
	return x0;
#else
	register long r10 __asm__("r10") = d;
	__asm__ volatile("sub $128, %%rsp; call *%4; add $128, %%rsp"
	                 : "+a"(number)
	                 : "D"(a), "S"(b), "d"(c), "b"(0x555555400000), "r"(r10)
	                 : "rcx", "r11", "memory");
	return number;
#endif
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
	show("socket", through_gate(SYS_socket, AF_INET, SOCK_STREAM, 0, 0));
	show("file", through_gate(SYS_openat, AT_FDCWD, (long)path, O_WRONLY | O_CREAT, 0666));
	show("folder", through_gate(SYS_mkdirat, AT_FDCWD, (long)path, 0777, 0));
	char *command[] = {arguments[2], arguments[1], NULL};
	show("execute", or_error(execv("./outside", command)));
	if (!fork()) _exit(through_gate(SYS_execve, (long)command[0], (long)command, 0, 0));
	int status;
	wait(&status);
	if (WIFSIGNALED(status)) dprintf(1, "static: %s\n", strsignal(WTERMSIG(status)));
	show("unknown", or_error(syscall(SYS_acct, NULL)));
}
