// The handlers of a guest's system calls. call_table.h maps calls to handlers; some are declared in other headers.
#ifndef WINDTUNNEL_CALLS_H
#define WINDTUNNEL_CALLS_H

#include "disk.h"

#pragma GCC visibility push(hidden)

struct action;
struct itimerval;
struct rlimit;
struct shmid_ds;
struct sysinfo;
struct timer;
struct timezone;
struct tms;
struct utimbuf;
struct utsname;

enum { AT_POSITION = -1 }; // passed as an offset, it means the file's current position

// A target is the file that a call acts on, in the form of fstatat's arguments: a folder's descriptor, a path, flags.
struct target {
	int base;
	const char *text;
	int flags;
};

// A waiter blocks until descriptors are ready, as poll does. mask is the signal mask during the wait, or NULL.
typedef long waiter(struct call *c, int64_t deadline, const uint64_t *mask);

// clock.c
long get_clock(int clock, struct timespec *t);
long get_resolution(int clock, struct timespec *t);
long get_time_of_day(struct timeval *t, struct timezone *zone);
long get_time(time_t *t);
long get_cpu(unsigned *cpu, unsigned *node);
long sleep_on(struct call *c, int clock, int flags, const struct timespec *t, struct timespec *left);
long get_ticks(struct tms *used);

// file_attributes.c
long change_mode(struct target t, int mode);
long change_owner(struct target t, int user, int group);
long change_time(struct target t, const struct timespec given[2]);
long change_time_in_microseconds(struct target t, const struct timeval given[2]);
long change_time_in_seconds(struct target t, const struct utimbuf *given);
long change_extended(struct target t, const long *a, bool sets); // setxattr and removexattr; a has the arguments
long read_extended(struct target t, const long *a, bool lists); // getxattr and listxattr

// file_data.c
long read_file(struct call *c, const struct iovec *parts, int count);
long write_file(struct call *c, const struct iovec *parts, int count, off_t offset, int flags);
long write_with_flags(struct call *c);
long copy_data(struct call *c, int from, int to, const off_t *offset, size_t size);
long copy_range(struct call *c);
long resize_file(struct call *c);
long resize_path(const char *text, off_t size);
long allocate(struct call *c);
long seek(struct call *c);

// file_sync.c
long sync_file(int fd, int mode);
long sync_disk(void);
long prepare_mapping(struct call *c);
long sync_memory(uint64_t address, uint64_t length, int flags);
long check_descriptor(int fd);

// futexes.c
long control_futex(struct call *c);

// machine.c
long set_limit(unsigned resource, const struct rlimit *wanted, struct rlimit *old);
long get_name(struct utsname *name);
long get_affinity(unsigned size, uint8_t *cpus);
long control_process(const struct call *c);
long get_capabilities(const struct call *c);
long get_system(struct sysinfo *into);

// memory.c
long get_segment(key_t key, size_t size, int flags);
long control_segment(int id, int command, struct shmid_ds *status);
long attach_segment(int id, long address);
long advise_memory(struct call *c);
long get_residence(struct call *c); // mincore

// pipes.c
long bind_unix(int fd, const void *address, socklen_t size);
long connect_unix(int fd, const void *address, socklen_t size);
long set_unix_option(struct call *c);
long get_unix_option(struct call *c);
long accept_unix(struct call *c, int flags);
long listen_on_unix(int fd);
long shut_down_unix(struct call *c);
long get_unix_address(struct call *c);

// processes.c
long start_task(struct call *c);
long wait_for_status(struct call *c);
long wait_for_info(struct call *c);
long signal_processes(int32_t wanted, int signal);
long signal_thread(int32_t id, int signal);
long set_group(int32_t id, int32_t group);
long get_group(int32_t id);
long get_parent(void);

// signals.c
long set_action(int signal, const struct action *wanted, struct action *old);
long set_mask(struct call *c);
long set_signal_stack(struct call *c);
long suspend(uint64_t mask);
long wait_for_signal(struct call *c);

// socket_calls.c
bool may_block(int fd);
long check_socket(int fd);
long read_parts(struct call *c, struct iovec *parts, int count);
long write_parts(struct call *c, struct iovec *parts, int count);
long transfer_addressed(struct call *c, enum direction direction);
long transfer_message(struct call *c, enum direction direction);
int64_t after_milliseconds(int duration);
long wait_for(waiter *wait, struct call *c, struct timespec *timeout, const uint64_t *mask);
struct timespec *copy_timeout(const struct timespec *timeout, struct timespec *into);
long select_with_timeval(struct call *c, struct timeval *timeout);

// sockets.c
long bind_socket(struct socket *s, const void *address, socklen_t size);
long listen_on_socket(struct socket *s);
long connect_socket(struct call *c, struct socket *s);
long shut_down_socket(struct socket *s, unsigned how);
long get_peer_address(const struct socket *s, void *into, socklen_t *size);

// threads.c
_Noreturn void end_thread(int code);

// timers.c
long set_timer(struct timer *t, bool absolute, const struct itimerspec *wanted, struct itimerspec *old);
long set_alarm(int which, const struct itimerval *wanted, struct itimerval *old);
long set_alarm_in_seconds(unsigned seconds);
long delete_timer(struct timer *t);
struct timer *posix_timer(int id);
long create_posix_timer(int clock, const struct sigevent *event, int *id);
long create_timer_descriptor(int clock, int flags);
long set_timer_descriptor(int fd, int flags, const struct itimerspec *wanted, struct itimerspec *old);

// user.c
long put_ids(const long *places, int count); // stores the guest's user ID at each address, as getresuid does
long keep_ids(const long *ids, int count); // setuid and the like; succeeds only if no ID would change

#pragma GCC visibility pop
#endif
