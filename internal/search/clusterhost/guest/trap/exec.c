// The system call execve in a guest. The new program must preload this library too, so that its system calls are also
// intercepted. KERNEL makes a real system call, which is not intercepted. world is the memory shared with the host.
#include "trap.h"

#include <elf.h>
#include <sys/mman.h>

// The maximum length of the first line of a script, and the maximum depth of scripts whose interpreter is another
// script. Linux has the same limits.
enum { MAX_LINE = 256, MAX_SCRIPTS = 4 };

// The buffers that an execve needs. They are too large for the stack of a thread.
struct execution {
	size_t size; // of this memory mapping, in bytes
	char path[PATH_MAX]; // on the real machine
	char lines[MAX_SCRIPTS + 1][MAX_LINE]; // the beginning of each file that resolve reads
	char **arguments, **variables;
	char *room[]; // for the arguments and the environment
};

static size_t length_of(char *const *list) {
	size_t length = 0;
	while (list && list[length]) length++;
	return length;
}

static struct execution *new_execution(char *const *arguments, char *const *variables) {
	enum { BEFORE = 2 * MAX_SCRIPTS }; // Each script adds its interpreter, which may have an argument.
	size_t argument_count = length_of(arguments), variable_count = length_of(variables);
	size_t size = sizeof(struct execution) + (BEFORE + argument_count + 2 + variable_count + 2) * sizeof(char *);
	long mapped = KERNEL(mmap, 0, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (mapped < 0) return NULL;
	struct execution *e = (struct execution *)mapped;
	e->size = size;
	e->arguments = e->room + BEFORE;
	for (size_t i = 0; i < argument_count; i++) e->arguments[i] = arguments[i];
	char **next = e->variables = e->arguments + argument_count + 2;
	for (size_t i = 0; i < variable_count; i++)
		if (strncmp(variables[i], "LD_PRELOAD=", strlen("LD_PRELOAD="))) *next++ = variables[i];
	*next = preload_variable;
	return e;
}

// insert_interpreter changes the arguments as Linux does for a script. It returns the interpreter, or NULL.
static const char *insert_interpreter(struct execution *e, const char *script, char *line) {
	static const char blanks[] = " \t";
	char *end = line + strcspn(line, "\n");
	while (end > line && strchr(blanks, end[-1])) end--;
	*end = 0;
	char *interpreter = line + 2 + strspn(line + 2, blanks);
	char *gap = interpreter + strcspn(interpreter, blanks), *argument = gap + strspn(gap, blanks);
	if (!*interpreter) return NULL;
	e->arguments[0] = (char *)script;
	if (*argument) *--e->arguments = argument;
	*gap = 0;
	*--e->arguments = interpreter;
	return interpreter;
}

// loads_library reports whether this library can be preloaded into a program: the program must use the dynamic loader
// of glibc, and must not be written in Go. Go's small stacks have no room for a signal handler.
static bool loads_library(int fd, const Elf64_Ehdr *head) {
	bool has_loader = false;
	for (int i = 0; head->e_ident[EI_CLASS] == ELFCLASS64 && i < head->e_phnum; i++) {
		Elf64_Phdr part = {0};
		char text[MAX_LINE] = "";
		KERNEL(pread64, fd, &part, sizeof part, head->e_phoff + i * sizeof part);
		if (part.p_type != PT_INTERP && part.p_type != PT_NOTE) continue;
		KERNEL(pread64, fd, text, sizeof text - 1, part.p_offset);
		if (part.p_type == PT_INTERP) has_loader = strstr(text, loader_name);
		if (part.p_type == PT_NOTE && memmem(text, sizeof text, "\4\0\0\0Go\0\0", 8)) return false;
	}
	return has_loader;
}

static long refuse_program(const char *path) {
	char text[sizeof *world->refusals] = "";
	const char *name = strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
	strcpy(mempcpy(text, name, strnlen(name, 32)), ", which is static or written in Go");
	return refuse_call(EACCES, text, -1, -1);
}

// resolve finds the program that runs for a path, following the interpreters of scripts.
static long resolve(struct execution *e, const char *path) {
	for (int scripts = 0; path; scripts++) {
		char *line = e->lines[scripts];
		long error = real_path(path, e->path);
		if (error >= 0) error = KERNEL(faccessat2, AT_FDCWD, e->path, X_OK, AT_EACCESS);
		long fd = error < 0 ? error : KERNEL(openat, AT_FDCWD, e->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
		if (fd < 0) return fd;
		error = KERNEL(read, fd, line, MAX_LINE - 1);
		Elf64_Ehdr head;
		memcpy(&head, line, sizeof head);
		bool is_program = !memcmp(line, ELFMAG, SELFMAG), is_fit = is_program && loads_library(fd, &head);
		KERNEL(close, fd);
		if (error < 0) return -EACCES;
		if (is_program) return is_fit ? 0 : refuse_program(path);
		if (strncmp(line, "#!", 2)) break;
		if (scripts == MAX_SCRIPTS) return -ELOOP;
		path = insert_interpreter(e, path, line);
	}
	return -ENOEXEC;
}

static long replace_program(struct call *c, const struct execution *e) {
	uint64_t all;
	wake_descriptors(true); // execve closes some descriptors.
	keep_only_alarm(true); // Of all timers, only the alarm survives execve.
	keep_loader_in_place(); // The system call filter expects the dynamic loader at a fixed address.
	catch_instructions(false); // The dynamic loader uses the instructions that are otherwise trapped, such as cpuid.
	KERNEL(rt_sigprocmask, SIG_SETMASK, &MASK_OF(c), &all, sizeof all);
	long error = KERNEL(execve, e->path, e->arguments, e->variables);
	KERNEL(rt_sigprocmask, SIG_SETMASK, &all, NULL, sizeof all);
	catch_instructions(true);
	keep_only_alarm(false);
	return error;
}

// execute handles the intercepted execve c. c->a has the arguments of the call.
long execute(struct call *c) {
	struct execution *e = new_execution((char **)c->a[1], (char **)c->a[2]);
	if (!e) return -ENOMEM;
	long error = resolve(e, (const char *)c->a[0]);
	if (!error) error = replace_program(c, e);
	KERNEL(munmap, e, e->size);
	return error;
}
