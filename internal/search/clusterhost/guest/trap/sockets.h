// Descriptors and sockets. trap.h includes this.
//
// Pipes and unix sockets are the kernel's: a task makes a non-blocking call, and parks until the result may have
// changed. TCP, UDP and netlink sockets are simulated in the shared memory (world), together with the host. The
// descriptor of such a socket is an unconnected unix socket. So the kernel follows it through dup, fork, execve and
// SCM_RIGHTS, and the host learns from the epoll instance NETWORK_FD when the last copy is closed.

#include <poll.h>
#include <sys/socket.h>

enum { MAX_FDS = 16384 };
enum { DEFAULT_BUFFER = 212992 }; // Linux's default for net.core.wmem_default and wmem_max

// A PIPE is any kernel object, other than a socket, on which read or write may block, such as an eventfd.
enum fd_kind { UNKNOWN, PLAIN, ON_DISK, RANDOM, EPOLL, PIPE, UNIX, SIMULATED };
enum direction { READING, WRITING };

struct descriptor {
	uint8_t kind;
	uint16_t slot;     // for a SIMULATED socket: its index in world->network.sockets
	uint32_t epoll;    // for an EPOLL: the number that identifies the instance
	int32_t last_task; // for an EPOLL: the highest task ID when it was created
	uint32_t cursor;   // for an EPOLL: where the next search for events begins
	struct open_file file;
};

// A wait is the state of a call that blocks on one descriptor.
struct wait {
	int fd;
	enum direction direction;
	struct socket *socket; // NULL for a descriptor of the kernel
	int64_t deadline;      // 0 until the call has blocked
};

// A transfer is a call that reads or writes.
struct transfer {
	int fd, flags;
	enum direction direction;
	struct msghdr *message;
	size_t size, done;
};

// descriptors.c
struct descriptor *descriptor(long fd);
long set_kind(long fd, enum fd_kind kind);
long set_kinds(long result, const int ends[2], enum fd_kind kind);
long close_descriptor(int fd);
long close_descriptors(unsigned first, unsigned last, int flags);
long duplicate_descriptor(struct call *c);
long replace_descriptor(struct call *c);
void flush_closes(void); // tells the host at once that sockets were closed
bool is_nonblocking(int fd);
int descriptor_bound(int count); // limits count to the number of descriptors that may be in use

// controls.c
long control_descriptor(struct call *c); // fcntl
long control_device(struct call *c);     // ioctl

// poll.c
long await_descriptor(struct call *c, struct wait *w);
// await_change waits until a watched socket changes or, with of_kernel, a descriptor of the kernel.
long await_change(struct call *c, int64_t deadline, const uint64_t *mask, bool of_kernel);
void yield_if_spinning(void);
long poll_descriptors(struct call *c, int64_t deadline, const uint64_t *mask);
long select_descriptors(struct call *c, int64_t deadline, const uint64_t *mask);

// epoll.c
long create_epoll(int flags);
void forget_epoll(const struct descriptor *closed);
long control_epoll(struct call *c);
bool epoll_has_events(const struct descriptor *epoll);
void watch_epoll(const struct descriptor *epoll);
long await_epoll(struct call *c, int64_t deadline, const uint64_t *mask);

// transfer.c
long transfer(struct call *c, int fd, enum direction direction, struct msghdr *message, int flags);
long transfer_messages(struct call *c, enum direction direction);
long send_file(struct call *c);
void copy_message(const struct transfer *t, void *bytes, size_t size);

// pipes.c
void note_kernel_change(void); // wakes the tasks that may wait for a pipe or a unix socket
long transfer_pipe(struct transfer *t);
long transfer_unix(struct transfer *t);
int64_t unix_patience(int fd, enum direction direction); // SO_RCVTIMEO or SO_SNDTIMEO in ns
long open_unix(int type, int protocol);
long open_unix_pair(int type, int protocol, int ends[2]);

// sockets.c
struct socket *socket_of(int fd); // NULL unless it is simulated
long open_socket(int family, int type, int protocol);
long attach_descriptor(struct socket *s, int flags);
uint8_t *inbox_of(const struct socket *s);
short socket_events(struct socket *s);
void watch_socket(struct socket *s);
long take_error(struct socket *s);
// add_request queues a request to the host, await_result returns the host's result, and submit does both.
void *add_request(const struct socket *s, struct request request);
long await_result(void);
long submit(const struct socket *s, struct request request);
long read_address(const struct socket *s, const void *address, socklen_t size, struct endpoint *into);
long write_address(const struct socket *s, const struct endpoint *e, void *into, socklen_t *size);
long copy_result(void *into, socklen_t *room, const void *value, socklen_t size);

// tcp.c
short tcp_events(struct socket *s);
long transfer_tcp(struct socket *s, struct transfer *t);
long connect_tcp(struct call *c, struct socket *s);
long accept_tcp(struct call *c, struct socket *listener, int flags);

// datagrams.c
short datagram_events(const struct socket *s);
size_t next_datagram_size(const struct socket *s);
long transfer_datagram(struct socket *s, struct transfer *t);
long connect_datagrams(struct socket *s, const void *address, socklen_t size);

// options.c
void set_default_options(struct socket *s);
long set_option(struct socket *s, int level, int name, const void *value, socklen_t size);
long get_option(struct socket *s, int level, int name, void *value, socklen_t *size);
long read_patience(const void *value, socklen_t size, int64_t *patience); // patience: a timeout in ns
long write_patience(int64_t patience, void *value, socklen_t *size);

// interfaces.c
// describe_interface handles an ioctl on a network interface. It returns NOT_MINE for any other request.
long describe_interface(unsigned request, void *argument);

// names.c
const char *resolver_file(const char *path); // its text, or NULL for other files
