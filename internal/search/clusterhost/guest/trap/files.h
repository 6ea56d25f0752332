// Declarations for the files and the user ID that a guest sees. trap.h includes this header. disk.h has what only the
// source files of the simulated disk share. "The machine" is the real computer on which the simulation runs. world is
// the memory that the guest shares with the host, and a struct call is an intercepted system call.

enum { GUEST_USER = 1000 }; // the user and the group that a guest sees, whoever runs it

// What this library knows of a descriptor that is not a socket. It is all zero until something needs it.
struct open_file {
	struct shown_file *shown; // the inode number and the times that the guest sees
	uint8_t layer;     // an enum layer: where the file is, such as on the simulated disk
	uint8_t emulated;  // the open flags that the kernel was not given, such as O_SYNC; see file_of
	bool is_examined;  // the fields that follow are valid, and so are shown and emulated
	bool is_regular, is_writable, appends;
	bool is_log; // the file is a database's commit log: its path begins with world->commit_log
};

void start_disk(void);

// control_file implements fcntl for the flags and the locks of a file.
long control_file(struct call *c);

// note_file_event wakes whoever waits for inotify. A change of a file may cause an event, and so may closing it.
void note_file_event(void);

// disk_root returns the real folder that the guest sees as "/", or NULL. It is valid after start_disk.
const char *disk_root(void);

// real_path finds the path on the machine from which a path of the guest is read. It returns 0 or an error, negated.
long real_path(const char *path, char into[PATH_MAX]);

// socket_path is like real_path for a unix socket, which is always on the disk. If binds is set, the socket need not
// exist. After a bind that has succeeded, note_socket must be called to record the new file on the disk.
long socket_path(const char *path, bool binds, char into[PATH_MAX]);
void note_socket(const char *path);
