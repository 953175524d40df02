#ifdef __x86_64__
REAL(open, path);
syscall(SYS_fork);
REAL(openat, at, path);
case SYS_open:
#endif
