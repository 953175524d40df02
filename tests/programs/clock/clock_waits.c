/* SPDX-License-Identifier: MIT
 *
 * A program whose clock is controlled. It knows nothing of that.
 *
 *   clock_waits clock          prints what its clocks show for each line that it reads
 *   clock_waits real           waits in the ways that count real time, then sleeps a bit longer
 *   clock_waits input WAY      waits for stdin in a way that a stop interrupts; prints the result
 *   clock_waits timer KIND     starts a timer of this kind, and waits for stdin
 *   clock_waits many           300 threads sleep for an hour; each then prints a name
 *   clock_waits SECONDS [WAY]  waits in each way, or in this one, and prints the name of each that
 *                              has ended; "early" if its clock shows less than that
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <mqueue.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/sem.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

enum { NS_PER_S = 1000000000, MS_PER_S = 1000, US_PER_S = 1000000 };
enum { CALL_EPOLL_PWAIT2 = 441, CALL_WAITV = 449, LOCK_PI2 = 13 }; /* Older headers lack them. */

static int seconds;

static int64_t read_clock(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return (int64_t)now.tv_sec * NS_PER_S + now.tv_nsec;
}

static struct timespec end_by(clockid_t clock)
{
    struct timespec end;
    clock_gettime(clock, &end);
    end.tv_sec += seconds;
    return end;
}

static void wait_sleep(void)
{
    nanosleep(&(struct timespec){.tv_sec = seconds}, NULL);
}

static void wait_sleep_until(void)
{
    struct timespec end = end_by(CLOCK_MONOTONIC);
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL);
}

static void wait_sleep_until_date(void)
{
    struct timespec end = end_by(CLOCK_REALTIME);
    clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &end, NULL);
}

static void wait_poll(void)
{
    poll(NULL, 0, seconds * MS_PER_S);
}

static void wait_ppoll(void)
{
    ppoll(NULL, 0, &(struct timespec){.tv_sec = seconds}, NULL);
}

/* The C library calls pselect6. */
static void wait_select(void)
{
    struct timeval left = {.tv_sec = seconds};
    select(0, NULL, NULL, NULL, &left);
    if (left.tv_sec != 0) {
        puts("select: time is left");
    }
}

/* The C library does not use these two calls, but Go does. */
static void wait_call_select(void)
{
#ifdef SYS_select
    syscall(SYS_select, 0, NULL, NULL, NULL, &(struct timeval){.tv_sec = seconds});
#else
    wait_select();
#endif
}

static void wait_call_nanosleep(void)
{
    syscall(SYS_nanosleep, &(struct timespec){.tv_sec = seconds}, NULL);
}

static void wait_epoll(void)
{
    struct epoll_event event;
    int fd = epoll_create1(EPOLL_CLOEXEC);
    epoll_wait(fd, &event, 1, seconds * MS_PER_S);
    close(fd);
}

static void wait_epoll_pwait(void)
{
    struct epoll_event event;
    int fd = epoll_create1(EPOLL_CLOEXEC);
    epoll_pwait(fd, &event, 1, seconds * MS_PER_S, NULL);
    close(fd);
}

static void wait_epoll_pwait2(void)
{
    struct epoll_event event;
    int fd = epoll_create1(EPOLL_CLOEXEC);
    if (syscall(CALL_EPOLL_PWAIT2, fd, &event, 1, &(struct timespec){.tv_sec = seconds}, NULL, 0)) {
        wait_sleep(); /* It needs Linux 5.11. */
    }
    close(fd);
}

/* The main thread is the owner of the word, if it is a lock. */
static void wait_futex(int operation, struct timespec timeout)
{
    uint32_t word = (uint32_t)getpid();
    uint32_t other = 0;
    syscall(SYS_futex, &word, operation | FUTEX_PRIVATE_FLAG, word, &timeout, &other,
            FUTEX_BITSET_MATCH_ANY);
    if (errno == ENOSYS) {
        wait_sleep();
    }
}

static void wait_futex_for(void)
{
    wait_futex(FUTEX_WAIT, (struct timespec){.tv_sec = seconds});
}

static void wait_futex_until(void)
{
    wait_futex(FUTEX_WAIT_BITSET, end_by(CLOCK_MONOTONIC));
}

static void wait_futex_requeue(void)
{
    wait_futex(FUTEX_WAIT_REQUEUE_PI, end_by(CLOCK_MONOTONIC));
}

static void wait_futex_lock(void)
{
    wait_futex(FUTEX_LOCK_PI, end_by(CLOCK_REALTIME));
}

static void wait_futex_lock2(void)
{
    wait_futex(LOCK_PI2, end_by(CLOCK_MONOTONIC));
}

static void wait_futexes(clockid_t clock)
{
    uint32_t word = 0;
    const uint64_t waiter[3] = {0, (uintptr_t)&word, 2 /* FUTEX_32 */};
    struct timespec end = end_by(clock);
    if (syscall(CALL_WAITV, waiter, 1, 0, &end, clock) < 0 && errno != ETIMEDOUT) {
        wait_sleep(); /* It needs Linux 5.16. */
    }
}

static void wait_futexes_until(void)
{
    wait_futexes(CLOCK_MONOTONIC);
}

static void wait_futexes_until_date(void)
{
    wait_futexes(CLOCK_REALTIME);
}

static void wait_queue(void)
{
    char name[32];
    struct timespec end = end_by(CLOCK_REALTIME);
    snprintf(name, sizeof name, "/clock_waits.%d", getpid());
    mqd_t queue = mq_open(name, O_CREAT | O_RDWR, 0600,
                          &(struct mq_attr){.mq_maxmsg = 1, .mq_msgsize = sizeof name});
    mq_unlink(name);
    if (mq_timedreceive(queue, name, sizeof name, NULL, &end) < 0 && errno != ETIMEDOUT) {
        wait_sleep(); /* This system has no queues. */
    }
}

static void wait_system_v(void)
{
    struct sembuf take = {.sem_op = -1};
    int id = semget(IPC_PRIVATE, 1, 0600);
    if (id < 0) {
        wait_sleep();
        return;
    }
    semtimedop(id, &take, 1, &(struct timespec){.tv_sec = seconds});
    semctl(id, 0, IPC_RMID);
}

static void wait_condition(void)
{
    pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
    struct timespec end = end_by(CLOCK_REALTIME);
    pthread_mutex_lock(&mutex);
    while (pthread_cond_timedwait(&condition, &mutex, &end) == 0) {
    }
    pthread_mutex_unlock(&mutex);
}

static void wait_semaphore(void)
{
    sem_t semaphore;
    struct timespec end = end_by(CLOCK_REALTIME);
    sem_init(&semaphore, 0, 0);
    sem_timedwait(&semaphore, &end);
}

static void wait_signal(void)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGUSR2);
    sigtimedwait(&signals, NULL, &(struct timespec){.tv_sec = seconds});
}

static void read_timer(clockid_t clock, int flags, struct itimerspec value, uint64_t times)
{
    int fd = timerfd_create(clock, TFD_CLOEXEC);
    timerfd_settime(fd, flags, &value, NULL);

    /* A periodic timer keeps firing while its reader waits for a CPU. */
    uint64_t most = times > 1 ? UINT64_MAX : 1;
    for (uint64_t fired, total = 0; total < times; total += fired) {
        if (read(fd, &fired, sizeof fired) != (ssize_t)sizeof fired || fired > most) {
            puts("timer: wrong count");
            break;
        }
    }
    close(fd);
}

static void wait_timer(void)
{
    read_timer(CLOCK_MONOTONIC, 0, (struct itimerspec){.it_value.tv_sec = seconds}, 1);
}

static void wait_timer_until(void)
{
    const struct itimerspec value = {.it_value = end_by(CLOCK_MONOTONIC)};
    read_timer(CLOCK_MONOTONIC, TFD_TIMER_ABSTIME, value, 1);
}

static void wait_timer_until_date(void)
{
    const struct itimerspec value = {.it_value = end_by(CLOCK_REALTIME)};
    read_timer(CLOCK_REALTIME, TFD_TIMER_ABSTIME, value, 1);
}

static void wait_timer_10_times(void)
{
    struct timespec tenth = {.tv_sec = seconds / 10, .tv_nsec = seconds % 10 * (NS_PER_S / 10)};
    read_timer(CLOCK_MONOTONIC, 0, (struct itimerspec){.it_value = tenth, .it_interval = tenth},
               10);
}

static const struct way {
    const char *name;
    void (*wait)(void);
} ways[] = {
    {"sleep", wait_sleep},
    {"sleep-until", wait_sleep_until},
    {"sleep-until-date", wait_sleep_until_date},
    {"poll", wait_poll},
    {"ppoll", wait_ppoll},
    {"select", wait_select},
    {"call-select", wait_call_select},
    {"call-nanosleep", wait_call_nanosleep},
    {"epoll", wait_epoll},
    {"epoll-pwait", wait_epoll_pwait},
    {"epoll-pwait2", wait_epoll_pwait2},
    {"futex", wait_futex_for},
    {"futex-until", wait_futex_until},
    {"futex-requeue", wait_futex_requeue},
    {"futex-lock", wait_futex_lock},
    {"futex-lock2", wait_futex_lock2},
    {"futexes-until", wait_futexes_until},
    {"futexes-until-date", wait_futexes_until_date},
    {"queue", wait_queue},
    {"system-v", wait_system_v},
    {"condition", wait_condition},
    {"semaphore", wait_semaphore},
    {"signal", wait_signal},
    {"timer", wait_timer},
    {"timer-until", wait_timer_until},
    {"timer-until-date", wait_timer_until_date},
    {"timer-10-times", wait_timer_10_times},
};
enum { WAYS = sizeof ways / sizeof ways[0] };

static void *run(void *context)
{
    const struct way *way = context;
    int64_t start = read_clock(CLOCK_MONOTONIC);
    way->wait();
    int64_t lack = start + (int64_t)seconds * NS_PER_S - read_clock(CLOCK_MONOTONIC);
    if (lack > 0) {
        printf("%s early by %lld ns\n", way->name, (long long)lack);
    } else {
        printf("%s\n", way->name);
    }
    return NULL;
}

/* Whether all clocks of a list show this time, by the vDSO and by the system call. */
static bool show(const clockid_t *clocks, size_t count, int64_t time)
{
    bool is_same = true;
    for (size_t i = 0; i < count; i++) {
        struct timespec now = {0};
        syscall(SYS_clock_gettime, clocks[i], &now);
        is_same &= read_clock(clocks[i]) == time && now.tv_sec * NS_PER_S + now.tv_nsec == time;
    }
    return is_same;
}

/* Whether the other ways agree. They can do so only while the clock stands. */
static bool are_all_the_same(void)
{
    static const clockid_t uptimes[] = {CLOCK_MONOTONIC, CLOCK_MONOTONIC_RAW,
                                        CLOCK_MONOTONIC_COARSE, CLOCK_BOOTTIME,
                                        CLOCK_BOOTTIME_ALARM};
    static const clockid_t dates[] = {CLOCK_REALTIME, CLOCK_REALTIME_COARSE, CLOCK_REALTIME_ALARM,
                                      CLOCK_TAI};
    int64_t date = read_clock(CLOCK_REALTIME);
    struct timeval day;
    time_t stored[2] = {0, -1};
    syscall(SYS_gettimeofday, &day, NULL);
    bool is_same = day.tv_sec * US_PER_S + day.tv_usec == date / 1000 &&
                   time(stored) == day.tv_sec && stored[0] == day.tv_sec;
#ifdef SYS_time
    stored[0] = 0;
    is_same &= syscall(SYS_time, NULL) == day.tv_sec && syscall(SYS_time, stored) == day.tv_sec &&
               stored[0] == day.tv_sec && stored[1] == -1;
#endif
    int64_t worked = read_clock(CLOCK_THREAD_CPUTIME_ID); /* It does not stand. */
    return is_same && show(uptimes, 5, read_clock(CLOCK_MONOTONIC)) && show(dates, 4, date) &&
           worked > 0;
}

static void print_clocks(void)
{
    struct timeval date;
    gettimeofday(&date, NULL);
    printf("%lld %d %lld %lld %lld\n", (long long)read_clock(CLOCK_MONOTONIC), are_all_the_same(),
           (long long)read_clock(CLOCK_REALTIME), (long long)date.tv_sec * US_PER_S + date.tv_usec,
           (long long)time(NULL));
}

/* Waits for a deadline of timer_settime() that is 20 ms ahead. */
static void wait_posix_timer(clockid_t clock)
{
    int64_t end = read_clock(clock) + NS_PER_S / 50;
    const struct itimerspec value = {.it_value = {end / NS_PER_S, end % NS_PER_S}};
    timer_t timer;
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGALRM);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    timer_create(clock, NULL, &timer);
    timer_settime(timer, TIMER_ABSTIME, &value, NULL);
    sigwaitinfo(&signals, NULL);
    puts("timer");
}

static void wait_in_real_time(void)
{
    char line[8];
    while (fgets(line, sizeof line, stdin) != NULL && line[0] != 's') {
        wait_posix_timer(line[0] == 'd' ? CLOCK_REALTIME : CLOCK_MONOTONIC);
    }
    syscall(SYS_nanosleep, &(struct timespec){.tv_nsec = 100000}, NULL);
    puts("short");
    syscall(SYS_nanosleep, &(struct timespec){.tv_nsec = 100001}, NULL);
    puts("long");
}

static void wait_in_many_threads(void)
{
    pthread_t threads[300];
    seconds = 3600;
    for (size_t i = 0; i < sizeof threads / sizeof threads[0]; i++) {
        pthread_create(&threads[i], NULL, run, (void *)&ways[0]);
    }
    for (size_t i = 0; i < sizeof threads / sizeof threads[0]; i++) {
        pthread_join(threads[i], NULL);
    }
}

static int pair[2];

/* The receiving thread exists before its socket gets a timeout. */
static void *forward_input(void *unused)
{
    const struct timeval hour = {.tv_sec = 3600};
    setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &hour, sizeof hour);
    send(pair[1], "", 1, 0);

    getchar();
    send(pair[1], "", 1, 0);
    return unused;
}

static void do_nothing(int number)
{
    (void)number;
}

/* A stop makes these calls fail with EINTR (signal(7)). The timerfd makes the tracer inject calls
 * into the waiting thread. */
static void wait_for_input(const char *way)
{
    const struct itimerspec hour = {.it_value.tv_sec = 3600};
    timerfd_settime(timerfd_create(CLOCK_MONOTONIC, 0), 0, &hour, NULL);
    signal(SIGUSR1, do_nothing);

    long result;
    if (strcmp(way, "socket") == 0) {
        char byte;
        pthread_t thread;
        socketpair(AF_UNIX, SOCK_STREAM, 0, pair);
        pthread_create(&thread, NULL, forward_input, NULL);
        recv(pair[0], &byte, 1, 0);
        result = recv(pair[0], &byte, 1, 0);
    } else {
        struct epoll_event event = {.events = EPOLLIN};
        int fd = epoll_create1(0);
        epoll_ctl(fd, EPOLL_CTL_ADD, STDIN_FILENO, &event);
        result = epoll_wait(fd, &event, 1, -1);
    }

    puts(result == 1 ? "input" : strerror(errno));
}

static void start_posix_timer(clockid_t clock, int after)
{
    timer_t timer;
    timer_create(clock, NULL, &timer);
    timer_settime(timer, 0, &(struct itimerspec){.it_value.tv_sec = after}, NULL);
}

/* It also turns the other timers off, and starts those of a profiler. Neither is a timeout. */
static void start_timer(const char *kind)
{
    const struct timeval timeout = {.tv_sec = strcmp(kind, "socket") == 0 ? 3600 : 0};
    setsockopt(socket(AF_UNIX, SOCK_STREAM, 0), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);

    const struct itimerval interval = {.it_value.tv_sec =
                                           strcmp(kind, "setitimer") == 0 ? 3600 : 0};
    setitimer(ITIMER_REAL, &interval, NULL);
    alarm(strcmp(kind, "alarm") == 0 ? 3600 : 0);
    start_posix_timer(CLOCK_MONOTONIC, strcmp(kind, "timer_create") == 0 ? 3600 : 0);

    setitimer(ITIMER_PROF, &(struct itimerval){.it_value.tv_sec = 3600}, NULL);
    if (access("/proc/self/timers", R_OK) == 0) {
        start_posix_timer(CLOCK_THREAD_CPUTIME_ID, 3600);
    }

    puts("started");
    getchar();
}

int main(int count, char **words)
{
    pthread_t threads[WAYS];
    sigset_t signals;
    char line[64];
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (count > 1 && strcmp(words[1], "clock") == 0) {
        while (fgets(line, sizeof line, stdin) != NULL) {
            print_clocks();
        }
        return 0;
    }
    if (count > 1 && strcmp(words[1], "used") == 0) {
        while (fgets(line, sizeof line, stdin) != NULL) {
            for (volatile int i = 0; i < 1000000; i++) {
            }
            printf("%ld\n", (long)clock());
        }
        return 0;
    }
    if (count > 1 && strcmp(words[1], "real") == 0) {
        wait_in_real_time();
        return 0;
    }
    if (count > 1 && strcmp(words[1], "many") == 0) {
        wait_in_many_threads();
        return 0;
    }
    if (count > 2 && strcmp(words[1], "input") == 0) {
        wait_for_input(words[2]);
        return 0;
    }
    if (count > 2 && strcmp(words[1], "timer") == 0) {
        start_timer(words[2]);
        return 0;
    }
    seconds = count > 1 ? (int)strtol(words[1], NULL, 10) : 1;
    sigemptyset(&signals);
    sigaddset(&signals, SIGUSR2);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    for (int i = 0; i < WAYS; i++) {
        if (count < 3 || strcmp(words[2], ways[i].name) == 0) {
            pthread_create(&threads[i], NULL, run, (void *)&ways[i]);
        }
    }
    for (int i = 0; i < WAYS; i++) {
        if (count < 3 || strcmp(words[2], ways[i].name) == 0) {
            pthread_join(threads[i], NULL);
        }
    }
    return 0;
}
