// This library is loaded into a guest, and announces to the host each statement that the guest runs with a shared
// library of SQLite. internal/simlib/db/sqlite/message.go describes the messages. This is ordinary code of the guest:
// the library in the folder ../trap catches its system calls.
//
// One thread or process of a guest runs at a time, and nothing here changes shared state across a system call or a
// lock.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define THREAD_LOCAL __thread __attribute__((tls_model("initial-exec")))

// The host's port, the number of fields in a message, and the limits of the SQL and the rows that a message has.
enum { PORT = 1, FIELDS = 6, MAX_SQL = 32 << 10, SHOWN_ROWS = 3, MAX_ROW = 1000 };
// SQLite's result codes and column types.
enum { OK = 0, ROW = 100, DONE = 101, TEXT_TYPE = 3, BLOB_TYPE = 4 };

typedef struct sqlite3 sqlite3;
typedef struct sqlite3_stmt sqlite3_stmt;
typedef int row_function(void *, int, char **, char **);

// The functions of SQLite, each with its result and its parameters.
#define FUNCTIONS(F) \
	F(step, int, sqlite3_stmt *) F(reset, int, sqlite3_stmt *) F(finalize, int, sqlite3_stmt *) \
	F(exec, int, sqlite3 *, const char *, row_function *, void *, char **) F(close, int, sqlite3 *) \
	F(close_v2, int, sqlite3 *) F(prepare, int, sqlite3 *, const char *, int, sqlite3_stmt **, const char **) \
	F(prepare_v2, int, sqlite3 *, const char *, int, sqlite3_stmt **, const char **) \
	F(prepare_v3, int, sqlite3 *, const char *, int, unsigned, sqlite3_stmt **, const char **) \
	F(stmt_busy, int, sqlite3_stmt *) F(stmt_readonly, int, sqlite3_stmt *) F(db_handle, sqlite3 *, sqlite3_stmt *) \
	F(db_filename, const char *, sqlite3 *, const char *) F(get_autocommit, int, sqlite3 *) F(changes, int, sqlite3 *) \
	F(next_stmt, sqlite3_stmt *, sqlite3 *, sqlite3_stmt *) F(errmsg, const char *, sqlite3 *) F(free, void, void *) \
	F(sql, const char *, sqlite3_stmt *) F(expanded_sql, char *, sqlite3_stmt *) F(column_count, int, sqlite3_stmt *) \
	F(column_type, int, sqlite3_stmt *, int) F(column_value, void *, sqlite3_stmt *, int) \
	F(value_dup, void *, void *) F(value_text, const char *, void *) F(value_free, void, void *)

// A library is one copy of SQLite. A module of an interpreter may bring its own.
struct library {
	struct library *next;
	void *caller; // the base of the program or the module that calls it
#define FIELD(name, result, ...) result (*name)(__VA_ARGS__);
	FUNCTIONS(FIELD)
};

// A link is a connection to the host.
struct link {
	struct link *next; // in the pool
	int fd;            // -1 before the first message, and after an error
	bool is_busy;      // whether a statement's result awaits its reply
};

// A session is a connection to SQLite.
struct session {
	struct session *next;
	sqlite3 *db;
	bool is_compared; // whether the connection is to the database file whose data the search compares
	struct link *link; // set while it has a transaction block or a cursor
};

// A statement was announced, and its result is not reported yet.
struct statement {
	struct statement *next;
	const struct library *sqlite;
	struct session *session;
	sqlite3_stmt *handle;
	struct link *link;
	pthread_t thread;
	long long began, count; // when the statement began, in ns; how many rows it has returned or changed
	char rows[SHOWN_ROWS * (MAX_ROW + 1) + 1];
};

static struct library *libraries;
static struct link *pool; // the idle links
static struct session *sessions;
static struct statement *statements;
static THREAD_LOCAL int depth; // SQLite runs statements of its own, as when it reads the schema.

static void forget_parent(void) { pool = NULL, sessions = NULL, statements = NULL; }

__attribute__((constructor)) static void begin(void) { pthread_atfork(NULL, NULL, forget_parent); }

// library_of returns the SQLite that the caller at an address would have called without this hook. An interpreter loads
// that library for the caller's module alone.
static const struct library *library_of(void *address) {
	static THREAD_LOCAL struct library *latest;
	static THREAD_LOCAL void *latest_address;
	if (latest && (depth > 0 || address == latest_address)) return latest;
	Dl_info caller = {0};
	dladdr(latest_address = address, &caller);
	for (struct library *l = libraries; l; l = l->next)
		if (l->caller == caller.dli_fbase) return latest = l;
	void *scope = dlsym(RTLD_NEXT, "sqlite3_step") ? RTLD_NEXT : dlopen(caller.dli_fname, RTLD_LAZY | RTLD_NOLOAD);
	if (!scope || !dlsym(scope, "sqlite3_errmsg")) { // The caller is an extension of SQLite, or a tail call hides it.
		if (libraries) return latest = latest ?: libraries;
		scope = dlopen("libsqlite3.so.0", RTLD_LAZY | RTLD_NOLOAD);
	}
	struct library *l = calloc(1, sizeof *l);
#define FIND(name, ...) l->name = dlsym(scope, "sqlite3_" #name);
	FUNCTIONS(FIND)
	l->caller = caller.dli_fbase, l->next = libraries;
	return latest = libraries = l;
}

// CALLED is the SQLite that the caller of the current function meant to call. INSIDE makes a call into SQLite, during
// which the hooks announce nothing.
#define CALLED library_of(__builtin_return_address(0))
#define INSIDE(call) ({ depth++; int result_ = call; depth--; result_; })

// ---- Links

static struct link *take_link(void) {
	struct link *l = pool;
	if (l) return pool = l->next, l;
	l = calloc(1, sizeof *l);
	l->fd = -1;
	return l;
}

static void release_link(struct link *l) { l->next = pool, pool = l; }

// An exchange is one message to the host, and the link that carries it.
struct exchange {
	struct link *link;
	char *message;
	size_t size;
};

// exchange sends a message, and leaves the reply in the first byte of the message. A fault may have cut the link, which
// must not affect the service.
static void *exchange(void *argument) {
	struct exchange *x = argument;
	struct link *l = x->link;
	struct sockaddr_in host = {AF_INET, htons(PORT), {htonl(INADDR_LOOPBACK)}};
	ssize_t done = 1;
	if (l->fd < 0) {
		l->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
		done = connect(l->fd, (struct sockaddr *)&host, sizeof host) + 1;
	}
	for (size_t at = 0; done > 0 && at < x->size; at += done)
		done = TEMP_FAILURE_RETRY(send(l->fd, x->message + at, x->size - at, MSG_NOSIGNAL));
	if (done <= 0 || TEMP_FAILURE_RETRY(recv(l->fd, x->message, 1, 0)) <= 0) close(l->fd), l->fd = -1;
	return NULL;
}

// Ruby keeps its interpreter lock while it calls SQLite. ask releases that lock while it waits for the host, because
// other threads may run between two statements in a real run, too.
extern int ruby_thread_has_gvl_p(void) __attribute__((weak));
extern int rb_during_gc(void) __attribute__((weak));
extern void *rb_thread_call_without_gvl2(void *(*)(void *), void *, void *, void *) __attribute__((weak));

// ask sends a message to the host, and returns the reply of one byte. The first field is its kind: F asks
// whether a file is compared, Q announces a statement, R reports its result, and C reports a closed cursor.
static char ask(struct link *l, const char *const fields[FIELDS]) {
	int error = errno;
	struct exchange x = {l};
	for (int i = 0; i < FIELDS; i++) x.size += strnlen(fields[i] ?: "", MAX_SQL) + 1;
	char *end = x.message = malloc(x.size);
	for (int i = 0; i < FIELDS; i++) end += sprintf(end, "%.*s", MAX_SQL, fields[i] ?: "") + 1;
	if (ruby_thread_has_gvl_p && ruby_thread_has_gvl_p() && !rb_during_gc())
		rb_thread_call_without_gvl2(exchange, &x, NULL, NULL); // Ruby skips the call if the thread has an interrupt.
	if (x.message[0] == fields[0][0]) exchange(&x);
	char reply = x.message[0];
	free(x.message);
	errno = error;
	return reply;
}

#define ASK(link, ...) ask(link, (const char *[FIELDS]){__VA_ARGS__})

// ---- Statements

// session_of returns NULL unless the connection is to the database file whose data the search compares.
static struct session *session_of(const struct library *sqlite, sqlite3 *db) {
	static char compared[4096]; // Many services open a connection for each request.
	struct session *s = sessions;
	while (s && s->db != db) s = s->next;
	if (s) return s->is_compared ? s : NULL;
	const char *file = sqlite->db_filename(db, "main") ?: "";
	bool is_compared = *file && !strcmp(file, compared);
	if (!is_compared) {
		struct link *l = take_link();
		if ((is_compared = ASK(l, "F", file) != 'N')) snprintf(compared, sizeof compared, "%s", file);
		release_link(l);
	}
	s = malloc(sizeof *s);
	*s = (struct session){sessions, db, is_compared};
	sessions = s;
	return is_compared ? s : NULL;
}

static long long now(void) {
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1000000000LL + t.tv_nsec;
}

// state_of returns "T" within a transaction block, "C" outside of one while a cursor is open, and otherwise "I" (idle).
static const char *state_of(const struct library *sqlite, sqlite3 *db) {
	if (!sqlite->get_autocommit(db)) return "T";
	for (sqlite3_stmt *other = NULL; (other = sqlite->next_stmt(db, other));)
		if (sqlite->stmt_busy(other)) return "C";
	return "I";
}

// report sends a message whose second field is a state (see state_of), and returns when the service may continue.
static void report(struct session *s, struct link *l, const char *fields[FIELDS]) {
	if (s->link && s->link != l) fields[1] = "I";
	else s->link = *fields[1] == 'I' ? NULL : l;
	l->is_busy = true;
	ask(l, fields);
	l->is_busy = false;
	if (*fields[1] == 'I') release_link(l);
}

// end reports the result of a statement to the host, and frees the statement.
static void end(struct statement *s, bool has_failed) {
	struct statement **at = &statements;
	while (*at != s) at = &(*at)->next;
	*at = s->next;
	sqlite3 *db = s->session->db;
	char count[24], took[24];
	sprintf(count, "%lld", s->count);
	sprintf(took, "%lld", now() - s->began);
	const char *problem = has_failed ? s->sqlite->errmsg(db) : "";
	report(s->session, s->link, (const char *[FIELDS]){"R", state_of(s->sqlite, db), problem, count, s->rows, took});
	free(s);
}

static struct statement *statement_of(sqlite3_stmt *handle) {
	struct statement *s = statements;
	while (s && s->handle != handle) s = s->next;
	return handle ? s : NULL;
}

// announce sends a statement to the host, and returns when the statement may run.
static struct statement *announce(const struct library *sqlite, struct session *session, const char *sql,
                                  const char *flag) {
	struct statement *s = statements;
	while (s && !pthread_equal(s->thread, pthread_self())) s = s->next;
	if (s) end(s, false);
	struct link *l = session->link;
	if (l && l->is_busy) flag = "shared";
	if (!l || l->is_busy) l = take_link();
	l->is_busy = true;
	ASK(l, "Q", sql, "", flag);
	s = malloc(sizeof *s);
	*s = (struct statement){statements, sqlite, session, NULL, l, pthread_self(), now()};
	return statements = s;
}

// note_row counts a row of a result, and keeps the text of the first rows. It reads copies of the values, because
// SQLite converts a value that is read as text.
static void note_row(struct statement *s) {
	if (++s->count > SHOWN_ROWS) return;
	char *row = s->rows + strlen(s->rows);
	for (int i = 0, used = 0; i < s->sqlite->column_count(s->handle) && used < MAX_ROW; i++, used = strlen(row)) {
		int type = s->sqlite->column_type(s->handle, i);
		void *copy = s->sqlite->value_dup(s->sqlite->column_value(s->handle, i));
		const char *text = type == BLOB_TYPE ? "a blob" : s->sqlite->value_text(copy) ?: "NULL";
		snprintf(row + used, MAX_ROW + 1 - used, type == TEXT_TYPE ? "%s'%s'" : "%s%s", i ? ", " : "", text);
		s->sqlite->value_free(copy);
	}
	strcat(row, "\x1f");
}

static int note_timeout(void *timeout, int count, char **values, char **names) {
	(void)count, (void)names;
	*(int *)timeout = atoi(values[0]);
	return 0;
}

// announce_write is announce for a statement that may write. Outside of a transaction and without a busy timeout, it
// first takes the exclusive lock in a separate statement, so that the search can run other statements while the lock is
// held.
static struct statement *announce_write(const struct library *sqlite, struct session *session, const char *sql) {
	const char *verb = sql + strspn(sql, " \t\r\n");
	int timeout = 1;
	if (sqlite->get_autocommit(session->db) && (!strncasecmp(verb, "insert", 6) || !strncasecmp(verb, "update", 6) ||
	                                            !strncasecmp(verb, "delete", 6) || !strncasecmp(verb, "replace", 7)))
		INSIDE(sqlite->exec(session->db, "PRAGMA busy_timeout", note_timeout, &timeout, NULL));
	if (timeout) return announce(sqlite, session, sql, "");
	struct statement *s = announce(sqlite, session, "BEGIN EXCLUSIVE", "lock");
	int result = INSIDE(sqlite->exec(session->db, "BEGIN EXCLUSIVE", NULL, NULL, NULL));
	end(s, result != OK);
	s = announce(sqlite, session, sql, "");
	if (result == OK) INSIDE(sqlite->exec(session->db, "ROLLBACK", NULL, NULL, NULL));
	return s;
}

// note_close reports a cursor that has ended after its result was reported.
static void note_close(const struct library *sqlite, sqlite3 *db) {
	struct session *s = sessions;
	while (s && s->db != db) s = s->next;
	if (s && s->link && !s->link->is_busy && *state_of(sqlite, db) == 'I')
		report(s, s->link, (const char *[FIELDS]){"C", "I"});
}

int sqlite3_step(sqlite3_stmt *handle) {
	const struct library *sqlite = CALLED;
	if (depth > 0 || !handle) return sqlite->step(handle);
	sqlite3 *db = sqlite->db_handle(handle);
	struct session *session = session_of(sqlite, db);
	struct statement *s = statement_of(handle);
	if (session && !s && !sqlite->stmt_busy(handle)) {
		char *expanded = sqlite->expanded_sql(handle);
		s = announce_write(sqlite, session, expanded ?: sqlite->sql(handle) ?: "");
		s->handle = handle;
		sqlite->free(expanded);
	}
	int result = INSIDE(sqlite->step(handle));
	if (s && result == ROW) note_row(s);
	if (s && result == DONE && !s->count && !sqlite->stmt_readonly(handle)) s->count = sqlite->changes(db);
	if (s && result != ROW) end(s, result != DONE);
	else if (result != ROW) note_close(sqlite, db);
	return result;
}

static int close_cursor(const struct library *sqlite, int (*close)(sqlite3_stmt *), sqlite3_stmt *handle) {
	if (depth > 0 || !handle) return close(handle);
	sqlite3 *db = sqlite->db_handle(handle);
	struct statement *s = statement_of(handle);
	int result = INSIDE(close(handle));
	if (s) end(s, result != OK);
	else note_close(sqlite, db);
	return result;
}

int sqlite3_reset(sqlite3_stmt *handle) {
	const struct library *sqlite = CALLED;
	return close_cursor(sqlite, sqlite->reset, handle);
}

int sqlite3_finalize(sqlite3_stmt *handle) {
	const struct library *sqlite = CALLED;
	return close_cursor(sqlite, sqlite->finalize, handle);
}

// A row_reader counts the rows that sqlite3_exec passes to the function of its caller.
struct row_reader {
	row_function *on_row;
	void *argument;
	long long count;
};

static int count_row(void *reader, int columns, char **values, char **names) {
	struct row_reader *r = reader;
	r->count++;
	return r->on_row(r->argument, columns, values, names);
}

int sqlite3_exec(sqlite3 *db, const char *sql, row_function *on_row, void *argument, char **error) {
	const struct library *sqlite = CALLED;
	struct session *session = depth > 0 || !db || !sql ? NULL : session_of(sqlite, db);
	struct statement *s = session ? announce_write(sqlite, session, sql) : NULL;
	struct row_reader reader = {on_row, argument};
	int result = INSIDE(sqlite->exec(db, sql, on_row ? count_row : NULL, &reader, error));
	if (s) s->count = reader.count ?: sqlite->changes(db), end(s, result != OK);
	return result;
}

// close_session ends the transaction of a connection, which SQLite rolls back.
static int close_session(const struct library *sqlite, int (*close)(sqlite3 *), sqlite3 *db) {
	struct session **at = &sessions;
	while (*at && (*at)->db != db) at = &(*at)->next;
	struct session *session = *at;
	for (struct statement *s = statements; session && s; s = s->next)
		if (s->session == session) return INSIDE(close(db)); // The connection stays open until its cursor is closed.
	struct statement *s = session && session->link ? announce(sqlite, session, "ROLLBACK", "") : NULL;
	if (s) INSIDE(sqlite->exec(db, "ROLLBACK", NULL, NULL, NULL)), end(s, false);
	int result = INSIDE(close(db));
	for (at = &sessions; *at && *at != session;) at = &(*at)->next;
	if (session && result == OK && !session->link) *at = session->next, free(session);
	return result;
}

int sqlite3_close(sqlite3 *db) {
	const struct library *sqlite = CALLED;
	return close_session(sqlite, sqlite->close, db);
}

int sqlite3_close_v2(sqlite3 *db) {
	const struct library *sqlite = CALLED;
	return close_session(sqlite, sqlite->close_v2, db);
}

int sqlite3_prepare(sqlite3 *db, const char *sql, int size, sqlite3_stmt **handle, const char **rest) {
	const struct library *sqlite = CALLED;
	return INSIDE(sqlite->prepare(db, sql, size, handle, rest));
}

int sqlite3_prepare_v2(sqlite3 *db, const char *sql, int size, sqlite3_stmt **handle, const char **rest) {
	const struct library *sqlite = CALLED;
	return INSIDE(sqlite->prepare_v2(db, sql, size, handle, rest));
}

int sqlite3_prepare_v3(sqlite3 *db, const char *sql, int size, unsigned flags, sqlite3_stmt **handle, const char **rest) {
	const struct library *sqlite = CALLED;
	return INSIDE(sqlite->prepare_v3(db, sql, size, flags, handle, rest));
}

// ---- A copy of SQLite that is linked into the program
//
// Its statements cannot be seen, but its file locks can. Computing takes no virtual time, so two transactions of a
// request would seldom have another request between them. A thread therefore pauses after each transaction, when it has
// released both the lock of the file and the mutex that SQLite holds around that lock.

// PENDING_BYTE and the read marks are offsets that SQLite locks to begin a read: in the database file, and in the index
// of its write-ahead log (WAL).
enum { PENDING_BYTE = 1 << 30, FIRST_READ_MARK = 123, LAST_READ_MARK = 127, PAUSE_NS = 2000000 };

static THREAD_LOCAL enum { UNLOCKED, LOCKED, RELEASED } transaction;

static void note_lock(const struct flock *lock) {
	bool is_read_mark = lock->l_len == 1 && lock->l_start >= FIRST_READ_MARK && lock->l_start <= LAST_READ_MARK;
	if (lock->l_type == F_RDLCK && (is_read_mark || lock->l_start == PENDING_BYTE)) transaction = LOCKED;
	// A write lock on a read mark is no transaction: SQLite only updates that mark.
	if (lock->l_type == F_WRLCK && is_read_mark) transaction = UNLOCKED;
	if (lock->l_type == F_UNLCK && transaction == LOCKED && (is_read_mark || !lock->l_len)) transaction = RELEASED;
}

int fcntl(int fd, int command, ...) {
	static int (*real)(int, int, ...);
	if (!real) real = dlsym(RTLD_NEXT, "fcntl");
	va_list rest;
	va_start(rest, command);
	void *argument = va_arg(rest, void *);
	va_end(rest);
	int result = real(fd, command, argument);
	if (!result && !depth && command == F_SETLK) note_lock(argument);
	return result;
}

int fcntl64(int fd, int command, ...) __attribute__((alias("fcntl")));

int pthread_mutex_unlock(pthread_mutex_t *mutex) {
	static int (*real)(pthread_mutex_t *);
	if (!real) real = dlsym(RTLD_NEXT, "pthread_mutex_unlock");
	int result = real(mutex);
	if (transaction != RELEASED) return result;
	transaction = UNLOCKED;
	clock_nanosleep(CLOCK_MONOTONIC, 0, &(struct timespec){.tv_nsec = PAUSE_NS}, NULL);
	return result;
}

// PHP loads its extensions with RTLD_DEEPBIND, so they would bypass the functions above. The call of the real dlopen
// must be a tail call, because dlopen searches the folders of its caller.
void *dlopen(const char *file, int flags) {
	static void *(*real)(const char *, int);
	if (!real) real = dlsym(RTLD_NEXT, "dlopen");
	return real(file, file && strstr(file, "sqlite") ? flags & ~RTLD_DEEPBIND : flags);
}
