// Added to package runtime by windtunnel: the constants of Linux that the disk needs, with the names of the manual
// pages. The prefixes keep them apart from the runtime's own, which differ between releases of Go.

package runtime

import "internal/goarch"

// These are the numbers of the system calls on files.
const (
	sys_read              = 0*goarch.IsAmd64 + 63*goarch.IsArm64
	sys_write             = 1*goarch.IsAmd64 + 64*goarch.IsArm64
	sys_fstat             = 5*goarch.IsAmd64 + 80*goarch.IsArm64
	sys_lseek             = 8*goarch.IsAmd64 + 62*goarch.IsArm64
	sys_mmap              = 9*goarch.IsAmd64 + 222*goarch.IsArm64
	sys_mprotect          = 10*goarch.IsAmd64 + 226*goarch.IsArm64
	sys_munmap            = 11*goarch.IsAmd64 + 215*goarch.IsArm64
	sys_ioctl             = 16*goarch.IsAmd64 + 29*goarch.IsArm64
	sys_pread64           = 17*goarch.IsAmd64 + 67*goarch.IsArm64
	sys_pwrite64          = 18*goarch.IsAmd64 + 68*goarch.IsArm64
	sys_readv             = 19*goarch.IsAmd64 + 65*goarch.IsArm64
	sys_writev            = 20*goarch.IsAmd64 + 66*goarch.IsArm64
	sys_msync             = 26*goarch.IsAmd64 + 227*goarch.IsArm64
	sys_sendfile          = 40*goarch.IsAmd64 + 71*goarch.IsArm64
	sys_fcntl             = 72*goarch.IsAmd64 + 25*goarch.IsArm64
	sys_fsync             = 74*goarch.IsAmd64 + 82*goarch.IsArm64
	sys_fdatasync         = 75*goarch.IsAmd64 + 83*goarch.IsArm64
	sys_truncate          = 76*goarch.IsAmd64 + 45*goarch.IsArm64
	sys_ftruncate         = 77*goarch.IsAmd64 + 46*goarch.IsArm64
	sys_getcwd            = 79*goarch.IsAmd64 + 17*goarch.IsArm64
	sys_chdir             = 80*goarch.IsAmd64 + 49*goarch.IsArm64
	sys_fchmod            = 91*goarch.IsAmd64 + 52*goarch.IsArm64
	sys_statfs            = 137*goarch.IsAmd64 + 43*goarch.IsArm64
	sys_fstatfs           = 138*goarch.IsAmd64 + 44*goarch.IsArm64
	sys_sync              = 162*goarch.IsAmd64 + 81*goarch.IsArm64
	sys_getdents64        = 217*goarch.IsAmd64 + 61*goarch.IsArm64
	sys_inotify_add_watch = 254*goarch.IsAmd64 + 27*goarch.IsArm64
	sys_openat            = 257*goarch.IsAmd64 + 56*goarch.IsArm64
	sys_mkdirat           = 258*goarch.IsAmd64 + 34*goarch.IsArm64
	sys_mknodat           = 259*goarch.IsAmd64 + 33*goarch.IsArm64
	sys_fchownat          = 260*goarch.IsAmd64 + 54*goarch.IsArm64
	sys_newfstatat        = 262*goarch.IsAmd64 + 79*goarch.IsArm64
	sys_unlinkat          = 263*goarch.IsAmd64 + 35*goarch.IsArm64
	sys_renameat          = 264*goarch.IsAmd64 + 38*goarch.IsArm64
	sys_linkat            = 265*goarch.IsAmd64 + 37*goarch.IsArm64
	sys_symlinkat         = 266*goarch.IsAmd64 + 36*goarch.IsArm64
	sys_readlinkat        = 267*goarch.IsAmd64 + 78*goarch.IsArm64
	sys_fchmodat          = 268*goarch.IsAmd64 + 53*goarch.IsArm64
	sys_faccessat         = 269*goarch.IsAmd64 + 48*goarch.IsArm64
	sys_splice            = 275*goarch.IsAmd64 + 76*goarch.IsArm64
	sys_utimensat         = 280*goarch.IsAmd64 + 88*goarch.IsArm64
	sys_fallocate         = 285*goarch.IsAmd64 + 47*goarch.IsArm64
	sys_preadv            = 295*goarch.IsAmd64 + 69*goarch.IsArm64
	sys_pwritev           = 296*goarch.IsAmd64 + 70*goarch.IsArm64
	sys_syncfs            = 306*goarch.IsAmd64 + 267*goarch.IsArm64
	sys_renameat2         = 316*goarch.IsAmd64 + 276*goarch.IsArm64
	sys_copy_file_range   = 326*goarch.IsAmd64 + 285*goarch.IsArm64
	sys_preadv2           = 327*goarch.IsAmd64 + 286*goarch.IsArm64
	sys_memfd_create      = 319*goarch.IsAmd64 + 279*goarch.IsArm64
	sys_pwritev2          = 328*goarch.IsAmd64 + 287*goarch.IsArm64
	sys_statx             = 332*goarch.IsAmd64 + 291*goarch.IsArm64
	sys_mremap            = 25*goarch.IsAmd64 + 216*goarch.IsArm64
	sys_fchown            = 93*goarch.IsAmd64 + 55*goarch.IsArm64
	sys_getpid            = 39*goarch.IsAmd64 + 172*goarch.IsArm64
	sys_getrandom         = 318*goarch.IsAmd64 + 278*goarch.IsArm64
	sys_prctl             = 157*goarch.IsAmd64 + 167*goarch.IsArm64

	sys_io_uring_setup = 425
	sys_openat2        = 437
	sys_faccessat2     = 439
	sys_fchmodat2      = 452
	sys_setxattrat     = 463
	sys_removexattrat  = 466
	sys_file_setattr   = 469
)

// The twelve system calls for extended attributes have consecutive numbers.
const (
	sys_setxattr = 188*goarch.IsAmd64 + 5*goarch.IsArm64 + iota
	sys_lsetxattr
	sys_fsetxattr
	sys_getxattr
	sys_lgetxattr
	sys_fgetxattr
	sys_listxattr
	sys_llistxattr
	sys_flistxattr
	sys_removexattr
	sys_lremovexattr
	sys_fremovexattr
)

// These are the numbers of the system calls that change the whole machine.
const (
	sys_mount             = 165*goarch.IsAmd64 + 40*goarch.IsArm64
	sys_umount2           = 166*goarch.IsAmd64 + 39*goarch.IsArm64
	sys_pivot_root        = 155*goarch.IsAmd64 + 41*goarch.IsArm64
	sys_chroot            = 161*goarch.IsAmd64 + 51*goarch.IsArm64
	sys_swapon            = 167*goarch.IsAmd64 + 224*goarch.IsArm64
	sys_swapoff           = 168*goarch.IsAmd64 + 225*goarch.IsArm64
	sys_acct              = 163*goarch.IsAmd64 + 89*goarch.IsArm64
	sys_quotactl          = 179*goarch.IsAmd64 + 60*goarch.IsArm64
	sys_open_by_handle_at = 304*goarch.IsAmd64 + 265*goarch.IsArm64
	sys_reboot            = 169*goarch.IsAmd64 + 142*goarch.IsArm64
	sys_sethostname       = 170*goarch.IsAmd64 + 161*goarch.IsArm64
	sys_setdomainname     = 171*goarch.IsAmd64 + 162*goarch.IsArm64
	sys_settimeofday      = 164*goarch.IsAmd64 + 170*goarch.IsArm64
	sys_clock_settime     = 227*goarch.IsAmd64 + 112*goarch.IsArm64
	sys_adjtimex          = 159*goarch.IsAmd64 + 171*goarch.IsArm64
	sys_clock_adjtime     = 305*goarch.IsAmd64 + 266*goarch.IsArm64

	sys_open_tree     = 428
	sys_move_mount    = 429
	sys_fsopen        = 430
	sys_fspick        = 433
	sys_mount_setattr = 442
)

// These are the errors; see errno(3).
const (
	linux_EPERM        = 1
	linux_ENOENT       = 2
	linux_EINTR        = 4
	linux_EIO          = 5
	linux_EBADF        = 9
	linux_EAGAIN       = 11
	linux_EBUSY        = 16
	linux_ENOTDIR      = 20
	linux_EINVAL       = 22
	linux_ENOSPC       = 28
	linux_EROFS        = 30
	linux_ENAMETOOLONG = 36
	linux_ENOSYS       = 38
	linux_ENOTEMPTY    = 39
	linux_ELOOP        = 40
	linux_EOPNOTSUPP   = 95
)

// These are the flags of open(2). As in the kernel, __O_SYNC and __O_TMPFILE are the bits that O_SYNC and O_TMPFILE add
// to O_DSYNC and O_DIRECTORY.
const (
	linux_O_ACCMODE  = 3
	linux_O_CREAT    = 0o100
	linux_O_EXCL     = 0o200
	linux_O_TRUNC    = 0o1000
	linux_O_APPEND   = 0o2000
	linux_O_DSYNC    = 0o10000
	linux_O_NOFOLLOW = 0o400000*goarch.IsAmd64 + 0o100000*goarch.IsArm64
	linux_O_PATH     = 0o10000000
	linux__O_SYNC    = 0o4000000
	linux__O_TMPFILE = 0o20000000
)

// These are the file types in a mode; see inode(7).
const (
	linux_S_IFMT  = 0o170000
	linux_S_IFCHR = 0o020000
	linux_S_IFDIR = 0o040000
	linux_S_IFBLK = 0o060000
	linux_S_IFREG = 0o100000
	linux_S_IFLNK = 0o120000
)

// These are the arguments of the calls whose names end in "at".
const (
	linux_AT_FDCWD            = ^uintptr(99) // -100 in a register
	linux_AT_SYMLINK_NOFOLLOW = 0x100
	linux_AT_REMOVEDIR        = 0x200
	linux_AT_SYMLINK_FOLLOW   = 0x400
)

// These are the arguments of mmap(2), mprotect(2) and msync(2).
const (
	linux_PROT_WRITE    = 2
	linux_MAP_SHARED    = 1
	linux_MAP_PRIVATE   = 2
	linux_MAP_FIXED     = 0x10
	linux_MAP_ANONYMOUS = 0x20
	linux_MS_ASYNC      = 1
)

// These are the flags of fallocate(2) and pwritev2(2).
const (
	linux_FALLOC_FL_KEEP_SIZE  = 1
	linux_FALLOC_FL_PUNCH_HOLE = 2
	linux_FALLOC_FL_ZERO_RANGE = 0x10
	linux_RWF_DSYNC            = 2
	linux_RWF_SYNC             = 4
	linux_RWF_APPEND           = 0x10
)

// These are the arguments of fcntl(2), ioctl(2), lseek(2), inotify_add_watch(2), utimensat(2) and prctl(2).
const (
	linux_F_SETFD             = 2
	linux_F_GETFL             = 3
	linux_FD_CLOEXEC          = 1
	linux_FICLONE             = 0x40049409
	linux_FICLONERANGE        = 0x4020940d
	linux_IOC_IN              = 1 << 30
	linux_SEEK_CUR            = 1
	linux_IN_DONT_FOLLOW      = 0x2000000
	linux_UTIME_NOW           = 1<<30 - 1
	linux_PR_SET_NO_NEW_PRIVS = 38
)

// These are the system calls and constants of landlock(7).
const (
	sys_landlock_create_ruleset = 444
	sys_landlock_add_rule       = 445
	sys_landlock_restrict_self  = 446

	linux_LANDLOCK_CREATE_RULESET_VERSION = 1
	linux_LANDLOCK_RULE_PATH_BENEATH      = 1
	linux_LANDLOCK_ACCESS_FS_WRITE_FILE   = 1 << 1
	linux_LANDLOCK_ACCESS_FS_MAKE_CHAR    = 1 << 6
	linux_LANDLOCK_ACCESS_FS_MAKE_BLOCK   = 1 << 11
	linux_LANDLOCK_ACCESS_FS_TRUNCATE     = 1 << 14 // since Landlock version 3
	linux_LANDLOCK_SCOPE_SIGNAL           = 1 << 1  // since Landlock version 6
)
