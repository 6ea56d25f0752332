// Files. trap.h includes this.

// What the library knows of a descriptor whose file is on the disk.
struct open_file {
	uint64_t inode;
	bool syncs;  // it was opened with O_DSYNC
	bool is_log; // it is a segment of PostgreSQL's log
};

void start_disk(void);
const char *disk_root(void);
long real_path(const char *path, char into[PATH_MAX]);
long file_call(struct call *c);
