/* SPDX-License-Identifier: MIT
 *
 * server_probe PORT [DEED [ARGUMENT]] is a server for the tests of virtual time. It listens on the
 * port, does the deed, and then echoes what its clients send.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

static char buffer[1 << 16];

static struct sockaddr_in make_address(const char *host, const char *port)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)strtol(port, NULL, 10))};
    inet_pton(AF_INET, host, &address.sin_addr);
    return address;
}

static int open_port(const char *host, const char *port)
{
    struct sockaddr_in address = make_address(host, port);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(fd, (struct sockaddr *)&address, sizeof address) < 0 || listen(fd, 8) < 0) {
        perror("server_probe");
        exit(1);
    }
    return fd;
}

static int call(const char *port)
{
    struct sockaddr_in address = make_address("127.0.0.1", port);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    printf("connect: %s\n", connect(fd, (struct sockaddr *)&address, sizeof address) == 0
                                ? "done"
                                : strerror(errno));
    return fd;
}

/* Writes to a port until that fails, and reports each 10,000 bytes. */
static void flood(const char *port)
{
    int fd = call(port);
    for (long sum = 10000; send(fd, buffer, 10000, MSG_NOSIGNAL) == 10000; sum += 10000) {
        printf("%ld\n", sum);
    }
    printf("%s\n", strerror(send(fd, buffer, 1, MSG_NOSIGNAL) < 0 ? errno : 0));
}

/* Its thread id is virtual, and the C library passes it to the kernel. */
static void *use_thread_id(void *unused)
{
    struct sched_param parameter;
    struct rlimit limit;
    int policy;
    printf("%d %d %d %d ", pthread_getschedparam(pthread_self(), &policy, &parameter),
           sched_setscheduler(gettid(), SCHED_OTHER, &parameter),
           setpriority(PRIO_PROCESS, (id_t)gettid(), 5),
           prlimit(getpid(), RLIMIT_NOFILE, NULL, &limit));

    /* Process 1 exists, but not for the program. */
    printf("%d %d\n", sched_getscheduler(1), getpgid(1));
    return unused;
}

/* Connects a UDP socket to an address for documentation (RFC 5737), and prints its own address. It
 * is bound to loopback, so that a real kernel would send nothing either. */
static void ask_for_route(const char *text_to_send)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t bytes = sizeof address;
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    if (bind(fd, (const void *)&address, bytes) != 0) {
        exit(1);
    }

    address.sin_port = htons(7000);
    inet_pton(AF_INET, "192.0.2.1", &address.sin_addr);
    int result = connect(fd, (const void *)&address, bytes);
    getsockname(fd, (void *)&address, &bytes);
    printf("%d %s\n", result, inet_ntoa(address.sin_addr));

    if (text_to_send[0] != 0) {
        send(fd, text_to_send, strlen(text_to_send), 0);
    }
}

static void show_file(const char *name)
{
    FILE *file = fopen(name, "r");
    puts(file != NULL && fgets(buffer, sizeof buffer, file) != NULL ? buffer : "missing");
    if (file != NULL) {
        fclose(file);
    }
}

static void do_deed(const char *deed, const char *argument, int listener)
{
    pthread_t thread;
    struct statvfs disk;
    if (strcmp(deed, "flood") == 0) {
        flood(argument);
    } else if (strcmp(deed, "idle") == 0) {
        pause();
    } else if (strcmp(deed, "show") == 0) {
        show_file(argument);
    } else if (strcmp(deed, "ids") == 0) {
        pthread_create(&thread, NULL, use_thread_id, NULL);
        pthread_join(thread, NULL);
    } else if (strcmp(deed, "space") == 0 && statvfs(".", &disk) == 0) {
        printf("%lu %s\n", disk.f_bavail, getenv("_") != NULL ? getenv("_") : "-");
    } else if (strcmp(deed, "proc") == 0) {
        struct stat about;
        snprintf(buffer, sizeof buffer, "/proc/%d/stat", getpid());
        printf("%d %d\n", open(buffer, O_RDONLY) > 0, lstat("/proc/self/fd/1", &about));
    } else if (strcmp(deed, "bind") == 0) {
        open_port(argument, "7000");
    } else if (strcmp(deed, "unix") == 0) {
        const struct sockaddr_un address = {AF_UNIX, "socket"};
        socklen_t bytes = argument[0] != 0 ? sizeof address : sizeof address.sun_family;
        printf("%d\n", bind(socket(AF_UNIX, SOCK_DGRAM, 0), (const void *)&address, bytes));
    } else if (strcmp(deed, "route") == 0) {
        ask_for_route(argument);
    } else if (strcmp(deed, "urgent") == 0) {
        send(listener, "a", 1, MSG_OOB);
    } else if (strcmp(deed, "pointer") == 0) {
        getsockname(listener, (struct sockaddr *)buffer, (socklen_t *)strlen(deed));
    } else if (strcmp(deed, "option") == 0) {
        exit(-setsockopt(listener, SOL_SOCKET, SO_TIMESTAMP, &(int){1}, sizeof(int)));
    } else if (strcmp(deed, "clock") == 0) {
        while (clock() >= 0) {
            usleep(10000);
        }
    } else if (strcmp(deed, "nap") == 0) {
        for (time_t end = time(NULL) + 10; time(NULL) < end;) {
            usleep(1);
        }
        puts("awake");
    }
}

int main(int argc, char **argv)
{
    const char *deed = argc > 2 ? argv[2] : "";
    const char *argument = argc > 3 ? argv[3] : "";
    if (strcmp(deed, "greet") == 0) {
        close(call(argument));
    }

    int listener = open_port("127.0.0.1", argv[1]);
    do_deed(deed, argument, listener);

    for (int fd; (fd = accept(listener, NULL, NULL)) >= 0; close(fd)) {
        for (ssize_t bytes; (bytes = read(fd, buffer, sizeof buffer)) > 0;) {
            send(fd, buffer, (size_t)bytes, MSG_NOSIGNAL);
        }
    }
    return 1;
}
