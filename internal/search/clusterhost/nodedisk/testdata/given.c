// The command given is sequences.c for files that a program finds in the folder of its test. It has the same arguments
// and input. Without arguments, it makes those files in the working folder: two in a folder for each sequence.
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))

enum { FOLDERS = 100, NUMBERS = 12, MAX_FILES = 128 };
static const char *const names[] = {"x", "y", "z"}; // the last one is not given
static int files[MAX_FILES], file_count, numbers[NUMBERS];

static void check(bool ok) {
	if (ok) return;
	printf("unexpected: %m\n");
	exit(1);
}

static const char *folder(int sequence) {
	static char text[32];
	sprintf(text, "/given%d", sequence % FOLDERS);
	return text;
}

static int append(const char *name) {
	int fd = open(name, O_WRONLY | O_APPEND | O_CREAT, 0644);
	return write(fd, name, 1) == 1 ? close(fd) : -1;
}

static void make_files(void) {
	for (int i = 0; i < FOLDERS; i++)
		check(!mkdir(folder(i) + 1, 0755) && !chdir(folder(i) + 1) && !append("x") && !append("y") && !chdir(".."));
}

static const char *name(int i) { return names[numbers[i] % COUNT(names)]; }
static int file(void) { return file_count ? files[numbers[0] % file_count] : -1; }

static int keep(int fd) {
	if (fd >= 0) files[file_count++] = fd;
	return fd < 0 ? -1 : 0;
}

static void close_all(void) {
	while (file_count) check(!close(files[--file_count]));
}

static int step_open(void) { return keep(open(name(0), numbers[1] % 4 == 3 ? O_RDWR : O_RDONLY)); }
static int step_dup(void) { return keep(dup(file())); }
static int step_close(void) { return file_count ? close(files[--file_count]) : 0; }
static int step_append(void) { return append(name(0)); }
static int step_flock(void) { return flock(file(), (int[]){LOCK_EX, LOCK_SH, LOCK_UN}[numbers[1] % 3] | LOCK_NB); }

// step_flock_in_child leaves the lock to this process, as flock(1) does with a descriptor.
static int step_flock_in_child(void) {
	int status;
	if (!fork()) _exit(step_flock() ? errno : 0);
	check(wait(&status) > 0);
	return (errno = WEXITSTATUS(status)) ? -1 : 0;
}

static int step_lock_range(void) { return fcntl(file(), F_OFD_SETLK, &(struct flock){.l_type = F_WRLCK}); }

// On a node, only a file that has changed can lose its name, and then no longer shares locks with its original.
static int step_unlink(void) { return close_all(), append(name(0)) ?: unlink(name(0)); }
static int step_rename(void) { return close_all(), append(name(0)) ?: rename(name(0), name(1)); }

#define STEP(name, weight) {#name, weight, step_##name}
static const struct step {
	const char *name;
	int weight;
	int (*run)(void);
} steps[] = {
	STEP(open, 12),      STEP(dup, 2),    STEP(close, 3),  STEP(append, 1), STEP(flock, 18), STEP(flock_in_child, 1),
	STEP(lock_range, 2), STEP(unlink, 1), STEP(rename, 1),
};

static void run_call(int kind) {
	int total = 0;
	for (size_t i = 0; i < COUNT(steps); i++) total += steps[i].weight;
	const struct step *s = steps;
	for (kind %= total; kind >= s->weight; s++) kind -= s->weight;
	printf("%s(%d %d): %s\n", s->name, numbers[0], numbers[1], s->run() ? strerror(errno) : "ok");
}

// show_folder prints the list of a folder and the contents of its files.
static void show_folder(const char *prefix, int sequence) {
	struct dirent **entries;
	check(!chdir(folder(sequence)));
	printf("%s%s has", prefix, folder(sequence));
	int count = scandir(".", &entries, NULL, alphasort);
	check(count >= 0);
	for (int i = 0; i < count; free(entries[i++])) printf(" %s", entries[i]->d_name);
	free(entries);
	for (size_t i = 0; i < COUNT(names); i++) {
		char text[128] = "";
		int fd = open(names[i], O_RDONLY);
		check(fd < 0 || (read(fd, text, sizeof text - 1) >= 0 && !close(fd)));
		printf(", %s", fd < 0 ? "nothing" : text);
	}
	puts("");
}

int main(int count, char **arguments) {
	bool natively = count == 4 && !strcmp(arguments[2], "natively");
	umask(022);
	if (count == 1 || natively) make_files();
	for (int i = 0; count == 2 && i < FOLDERS; i++) show_folder("", i);
	if (count < 4) return 0;
	FILE *input = fopen(arguments[3], "r");
	check(input && (!natively || !chroot(".")));
	for (size_t i = 0; i < COUNT(steps); i++) puts(steps[i].name);
	for (int sequence, kind; fscanf(input, " S %d %*d", &sequence) == 1;) {
		puts("--");
		check(!chdir(folder(sequence)));
		while (fscanf(input, " C %d %*s %*s", &kind) == 1) {
			for (int i = 0; i < NUMBERS; i++) check(fscanf(input, "%d", &numbers[i]) == 1);
			run_call(kind);
		}
		close_all();
		show_folder("", sequence);
		if (natively) continue;
		sync();
		show_folder("durable ", sequence);
	}
	return 0;
}
