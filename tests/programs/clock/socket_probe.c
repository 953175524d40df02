/* SPDX-License-Identifier: MIT
 *
 * socket_probe CASE tries one group of socket behaviours on loopback, between its own sockets, and
 * prints each result. test_virtual_sockets.c compares what it prints on the real kernel and in
 * virtual time. Without an argument it lists the cases.
 *
 * No result depends on speed: before it looks at an effect, it waits for it with poll(). It sends
 * only to ports that it holds itself.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/select.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

enum { PATIENCE_MS = 60000, LARGE = 20 << 20, PERIOD = 251, NO_IPV6 = 77 };

struct address {
    union {
        struct sockaddr any;
        struct sockaddr_in four;
        struct sockaddr_in6 six;
    };
    socklen_t bytes;
};

struct pair {
    int opener;
    int acceptor;
};

static char buffer[1 << 17];
static volatile sig_atomic_t sigpipes;

#define SHOW(call) show(__LINE__, #call, (long)(call))

static long show(int line, const char *call, long result)
{
    if (result < 0) {
        printf("%d: %s: %s\n", line, call, strerrorname_np(errno));
    } else {
        printf("%d: %s = %ld\n", line, call, result);
    }
    return result;
}

static int must(long result)
{
    if (result < 0) {
        perror("socket_probe");
        exit(1);
    }
    return (int)result;
}

static struct address make_address(const char *host, in_port_t port)
{
    struct address address = {.four = {AF_INET, port, {0}, {0}}, sizeof address.four};
    if (inet_pton(AF_INET, host, &address.four.sin_addr) != 1) {
        address = (struct address){.six = {.sin6_family = AF_INET6, .sin6_port = port},
                                   sizeof address.six};
        inet_pton(AF_INET6, host, &address.six.sin6_addr);
    }
    return address;
}

static struct address own_address(int fd)
{
    struct address address = {.bytes = sizeof address.six};
    must(getsockname(fd, &address.any, &address.bytes));
    return address;
}

static in_port_t port_of(int fd)
{
    return own_address(fd).four.sin_port;
}

static void show_host(const char *what, struct address address)
{
    char text[INET6_ADDRSTRLEN];
    bool is_ipv6 = address.any.sa_family == AF_INET6;
    inet_ntop(address.any.sa_family,
              is_ipv6 ? (void *)&address.six.sin6_addr : &address.four.sin_addr, text, sizeof text);
    printf("%s: %s, %u bytes\n", what, text, address.bytes);
}

static int bind_to(int fd, const char *host, in_port_t port)
{
    struct address address = make_address(host, port);
    return bind(fd, &address.any, address.bytes);
}

static int connect_to(int fd, const char *host, in_port_t port)
{
    struct address address = make_address(host, port);
    return connect(fd, &address.any, address.bytes);
}

static long send_to(int fd, size_t bytes, const char *host, in_port_t port)
{
    struct address address = make_address(host, port);
    return sendto(fd, buffer, bytes, 0, &address.any, address.bytes);
}

static int set_int(int fd, int level, int name, int value)
{
    return setsockopt(fd, level, name, &value, sizeof value);
}

static int get_int(int fd, int level, int name)
{
    int value = 0;
    return getsockopt(fd, level, name, &value, &(socklen_t){sizeof value}) < 0 ? -1 : value;
}

static int tcp(void)
{
    return must(socket(AF_INET, SOCK_STREAM, 0));
}

static int bound(int type, const char *host)
{
    int fd = must(socket(make_address(host, 0).any.sa_family, type, 0));
    if (strchr(host, ':') != NULL) {
        must(set_int(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0));
    }
    must(bind_to(fd, host, 0));
    return fd;
}

static int listening(const char *host)
{
    int fd = bound(SOCK_STREAM, host);
    must(listen(fd, 8));
    return fd;
}

static struct pair connected(void)
{
    int listener = listening("127.0.0.1");
    struct pair pair = {.opener = tcp()};
    must(connect_to(pair.opener, "127.0.0.1", port_of(listener)));
    pair.acceptor = must(accept(listener, NULL, NULL));
    close(listener);
    return pair;
}

/* With no events, it waits for an error or a hang-up. */
static void await(int fd, short events)
{
    struct pollfd wanted = {fd, events, 0};
    if (poll(&wanted, 1, PATIENCE_MS) != 1) {
        printf("no event %d\n", events);
        exit(1);
    }
}

static int events(int fd)
{
    struct pollfd wanted = {fd, POLLIN | POLLOUT | POLLPRI | POLLRDHUP | POLLRDNORM | POLLWRNORM,
                            0};
    must(poll(&wanted, 1, 0));
    return wanted.revents;
}

/* Returns 1 for readable, plus 2 for writable, plus 4 for an exception. */
static int selected(int fd)
{
    fd_set sets[3];
    for (int i = 0; i < 3; i++) {
        FD_ZERO(&sets[i]);
        FD_SET(fd, &sets[i]);
    }
    if (select(fd + 1, &sets[0], &sets[1], &sets[2], &(struct timeval){0, 0}) < 0) {
        return -1;
    }
    return (FD_ISSET(fd, &sets[0]) ? 1 : 0) | (FD_ISSET(fd, &sets[1]) ? 2 : 0) |
           (FD_ISSET(fd, &sets[2]) ? 4 : 0);
}

static int readable_bytes(int fd)
{
    int bytes = 0;
    return ioctl(fd, FIONREAD, &bytes) < 0 ? -1 : bytes;
}

static int has_peer(int fd)
{
    struct address address = {.bytes = sizeof address.six};
    return getpeername(fd, &address.any, &address.bytes);
}

static void abort_connection(int fd)
{
    must(setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger)));
    close(fd);
}

/* Writes until the socket stays full. Returns the number of bytes. */
static long fill(int fd)
{
    long sum = 0;
    do {
        for (long bytes; (bytes = send(fd, buffer, 4000, MSG_DONTWAIT)) > 0 && sum < LARGE;) {
            sum += bytes;
        }
    } while (sum < LARGE && poll(&(struct pollfd){fd, POLLOUT, 0}, 1, 300) == 1);
    return sum;
}

static void unconnected(void)
{
    int fd = tcp();
    SHOW(events(fd));
    SHOW(selected(fd));
    SHOW(read(fd, buffer, 1));
    SHOW(send(fd, "a", 1, MSG_NOSIGNAL));
    SHOW(accept(fd, NULL, NULL));
    SHOW(has_peer(fd));
    SHOW(port_of(fd));
    SHOW(shutdown(fd, 7));
    SHOW(shutdown(fd, SHUT_RDWR));
    SHOW(lseek(fd, 0, SEEK_SET));
    SHOW(socket(AF_INET, SOCK_STREAM, IPPROTO_UDP));

    close(fd);
    SHOW(events(fd));
    SHOW(selected(fd));

    int listener = listening("127.0.0.1");
    SHOW(events(listener));
    SHOW(read(listener, buffer, 1));
    SHOW(readable_bytes(listener));
    SHOW(connect_to(listener, "127.0.0.1", port_of(listener)));
    must(fcntl(listener, F_SETFL, O_NONBLOCK));
    SHOW(accept(listener, NULL, NULL));
}

static void stream(void)
{
    struct pair p = connected();
    char head[3] = "";
    char tail[8] = "";
    SHOW(events(p.opener));
    SHOW(recv(p.acceptor, buffer, 1, MSG_DONTWAIT));
    SHOW(read(p.acceptor, buffer, 0));
    SHOW(write(p.opener, "", 0));
    SHOW(writev(p.opener, (struct iovec[]){{"ab", 2}, {"", 0}, {"cdefgh", 6}}, 3));

    await(p.acceptor, POLLIN);
    SHOW(events(p.acceptor));
    SHOW(selected(p.acceptor));
    SHOW(readable_bytes(p.acceptor));
    SHOW(recv(p.acceptor, buffer, 100, MSG_PEEK));
    SHOW(recv(p.acceptor, buffer, 1, MSG_TRUNC));
    SHOW(readv(p.acceptor, (struct iovec[]){{head, 2}, {tail, 7}}, 2));
    printf("%s %s\n", head, tail);

    /* The connection lasts until its last descriptor is closed. */
    int copy = must(dup(p.opener));
    close(p.opener);
    SHOW(write(copy, "i", 1));
    SHOW(read(p.acceptor, buffer, 9));
    close(copy);
    SHOW(read(p.acceptor, buffer, 9));
    SHOW(listen(p.acceptor, 1));
}

static void connecting(void)
{
    int listener = listening("127.0.0.1");
    int fd = must(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0));
    SHOW(connect_to(fd, "127.0.0.1", port_of(listener)));
    await(fd, POLLOUT);
    SHOW(events(fd));
    SHOW(get_int(fd, SOL_SOCKET, SO_ERROR));
    SHOW(connect_to(fd, "127.0.0.1", port_of(listener)));
    SHOW(connect_to(fd, "127.0.0.1", port_of(listener)));

    await(listener, POLLIN);
    struct address peer = {.bytes = sizeof peer.six};
    int accepted = must(accept4(listener, &peer.any, &peer.bytes, SOCK_NONBLOCK | SOCK_CLOEXEC));
    show_host("peer", peer);
    SHOW(peer.four.sin_port == port_of(fd));
    SHOW(port_of(accepted) == port_of(listener));
    SHOW(fcntl(accepted, F_GETFL) & O_NONBLOCK);
    SHOW(fcntl(accepted, F_GETFD));
    SHOW(read(accepted, buffer, 1));
}

static void refused(void)
{
    in_port_t closed = port_of(bound(SOCK_STREAM, "127.0.0.1"));
    int fd = tcp();
    SHOW(connect_to(fd, "127.0.0.1", closed));
    SHOW(events(fd));
    SHOW(connect_to(fd, "127.0.0.1", port_of(listening("127.0.0.1"))));

    fd = must(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0));
    SHOW(connect_to(fd, "127.0.0.1", closed));
    await(fd, POLLOUT);
    SHOW(events(fd));
    SHOW(selected(fd));
    SHOW(has_peer(fd));
    SHOW(get_int(fd, SOL_SOCKET, SO_ERROR));
    SHOW(get_int(fd, SOL_SOCKET, SO_ERROR));
    SHOW(events(fd));
    SHOW(read(fd, buffer, 1));
    SHOW(connect_to(fd, "127.0.0.1", closed));

    SHOW(connect_to(fd, "127.0.0.1", closed));
    await(fd, POLLOUT);
    SHOW(send(fd, "a", 1, MSG_NOSIGNAL));
    SHOW(send(fd, "a", 1, MSG_NOSIGNAL));
}

static void backlog(void)
{
    int listener = bound(SOCK_STREAM, "127.0.0.1");
    must(listen(listener, 0));
    int first = tcp();
    must(connect_to(first, "127.0.0.1", port_of(listener)));
    await(listener, POLLIN);

    int second = must(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0));
    SHOW(connect_to(second, "127.0.0.1", port_of(listener)));
    SHOW(poll(&(struct pollfd){second, POLLOUT, 0}, 1, 50));
    SHOW(connect_to(second, "127.0.0.1", port_of(listener)));
    SHOW(write(second, "a", 1));

    /* Data can come before accept(). */
    SHOW(write(first, "abc", 3));
    SHOW(read(must(accept(listener, NULL, NULL)), buffer, 9));
    await(second, POLLOUT);
    SHOW(get_int(second, SOL_SOCKET, SO_ERROR));

    await(listener, POLLIN);
    close(listener);
    await(second, 0);
    SHOW(read(second, buffer, 1));
}

static void half_close(void)
{
    struct pair p = connected();
    SHOW(write(p.opener, "ab", 2));
    SHOW(shutdown(p.opener, SHUT_WR));
    SHOW(events(p.opener));
    SHOW(send(p.opener, "c", 1, MSG_NOSIGNAL));

    await(p.acceptor, POLLRDHUP);
    SHOW(events(p.acceptor));
    SHOW(read(p.acceptor, buffer, 9));
    SHOW(read(p.acceptor, buffer, 9));
    SHOW(write(p.acceptor, "def", 3));
    SHOW(has_peer(p.acceptor));

    close(p.acceptor);
    await(p.opener, POLLRDHUP);
    SHOW(events(p.opener));
    SHOW(has_peer(p.opener));
    SHOW(read(p.opener, buffer, 9));
    SHOW(read(p.opener, buffer, 9));
    SHOW(shutdown(p.opener, SHUT_RDWR));

    p = connected();
    SHOW(shutdown(p.opener, SHUT_RD));
    SHOW(events(p.opener));
    SHOW(read(p.opener, buffer, 9));

    /* Data for a socket that is shut down in both directions resets the connection. */
    SHOW(shutdown(p.opener, SHUT_WR));
    await(p.acceptor, POLLRDHUP);
    SHOW(write(p.acceptor, "a", 1));
    await(p.acceptor, 0);
    SHOW(send(p.acceptor, "a", 1, MSG_NOSIGNAL));
}

static void resets(void)
{
    /* A close with unread data. */
    struct pair p = connected();
    SHOW(write(p.acceptor, "xy", 2));
    SHOW(write(p.opener, "a", 1));
    await(p.opener, POLLIN);
    await(p.acceptor, POLLIN);
    close(p.acceptor);
    await(p.opener, 0);
    SHOW(events(p.opener));
    SHOW(has_peer(p.opener));
    SHOW(read(p.opener, buffer, 9));
    SHOW(read(p.opener, buffer, 9));
    SHOW(read(p.opener, buffer, 9));
    SHOW(events(p.opener));

    p = connected();
    abort_connection(p.acceptor);
    await(p.opener, 0);
    SHOW(write(p.opener, "a", 1));
    SHOW(send(p.opener, "a", 1, MSG_NOSIGNAL));

    /* The first write to a peer that has closed succeeds. */
    p = connected();
    close(p.acceptor);
    await(p.opener, POLLRDHUP);
    SHOW(write(p.opener, "a", 1));
    await(p.opener, 0);
    SHOW(events(p.opener));
    SHOW(read(p.opener, buffer, 9));
    SHOW(get_int(p.opener, SOL_SOCKET, SO_ERROR));
}

static void count_sigpipe(int signal)
{
    (void)signal;
    sigpipes += getpid() > 0 ? 1 : 0; /* A handler may make system calls. */
}

static void *write_with_sigpipe_blocked(void *fd)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &set, NULL);
    SHOW(write(*(int *)fd, "a", 1));
    return NULL;
}

/* It ends by the signal. */
static void sigpipe(void)
{
    int fd = connected().opener;
    pthread_t thread;
    must(shutdown(fd, SHUT_WR));

    signal(SIGPIPE, SIG_IGN);
    SHOW(write(fd, "a", 1));

    signal(SIGPIPE, count_sigpipe);
    SHOW(write(fd, "a", 1));
    SHOW(send(fd, "a", 1, MSG_NOSIGNAL));
    SHOW(sigpipes);

    signal(SIGPIPE, SIG_DFL);
    pthread_create(&thread, NULL, write_with_sigpipe_blocked, &fd);
    pthread_join(thread, NULL);
    SHOW(write(fd, "a", 1));
}

static void backpressure(void)
{
    struct pair p = connected();
    must(set_int(p.opener, SOL_SOCKET, SO_SNDBUF, 8192));
    long sum = fill(p.opener);
    SHOW(sum >= 16384 && sum < 1 << 20);
    SHOW(events(p.opener));
    SHOW(selected(p.opener));

    const struct timeval time = {0, 20000};
    must(setsockopt(p.opener, SOL_SOCKET, SO_SNDTIMEO, &time, sizeof time));
    for (long bytes; (bytes = write(p.opener, buffer, sizeof buffer)) > 0 && sum < LARGE;) {
        sum += bytes;
    }
    SHOW(errno);

    while (sum > 0) {
        sum -= must(read(p.acceptor, buffer, sizeof buffer));
    }
    SHOW(sum);
    await(p.opener, POLLOUT);

    /* The usual buffers hold megabytes. */
    p = connected();
    sum = fill(p.opener);
    SHOW(sum > 1 << 20 && sum < LARGE);
    close(p.acceptor);
    SHOW(send(p.opener, buffer, sizeof buffer, MSG_NOSIGNAL) < (long)sizeof buffer);
    await(p.opener, 0);
}

static void *write_large(void *fd)
{
    char *large = malloc(LARGE);
    for (long i = 0; i < LARGE; i++) {
        large[i] = (char)(i % PERIOD);
    }

    long written = write(*(int *)fd, large, LARGE);
    close(*(int *)fd);
    free(large);
    return written == LARGE ? fd : NULL;
}

static void wait_all(void)
{
    struct pair p = connected();
    pthread_t thread;
    void *result;
    pthread_create(&thread, NULL, write_large, &p.opener);

    char *large = malloc(LARGE + 10);
    SHOW(recv(p.acceptor, large, 1000, MSG_WAITALL | MSG_PEEK));
    SHOW(recv(p.acceptor, large, LARGE - 10, MSG_WAITALL));
    SHOW(recv(p.acceptor, large + LARGE - 10, 20, MSG_WAITALL));
    pthread_join(thread, &result);
    SHOW(result != NULL);

    long right = 0;
    while (right < LARGE && large[right] == (char)(right % PERIOD)) {
        right++;
    }
    SHOW(right);
    free(large);
}

static void timeouts(void)
{
    const struct timeval time = {0, 20000};
    struct pair p = connected();
    must(setsockopt(p.opener, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof time));
    SHOW(read(p.opener, buffer, 1));
    SHOW(write(p.acceptor, "ab", 2));
    await(p.opener, POLLIN);
    SHOW(recv(p.opener, buffer, 9, MSG_WAITALL));

    int listener = listening("127.0.0.1");
    must(setsockopt(listener, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof time));
    SHOW(accept(listener, NULL, NULL));

    int datagrams = bound(SOCK_DGRAM, "127.0.0.1");
    must(setsockopt(datagrams, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof time));
    SHOW(read(datagrams, buffer, 1));
}

static void *accept_one(void *fd)
{
    SHOW(accept(*(int *)fd, NULL, NULL));
    return NULL;
}

static void *read_one(void *fd)
{
    SHOW(read(*(int *)fd, buffer, 1));
    return NULL;
}

/* Programs use shutdown() to end the wait of another thread. */
static void waking(void)
{
    int fds[] = {listening("127.0.0.1"), connected().opener, bound(SOCK_DGRAM, "127.0.0.1")};
    for (int i = 0; i < 3; i++) {
        pthread_t thread;
        pthread_create(&thread, NULL, i == 0 ? accept_one : read_one, &fds[i]);
        poll(NULL, 0, 10); /* The result is the same if the thread is not waiting yet. */
        int result = shutdown(fds[i], SHUT_RDWR);
        pthread_join(thread, NULL);
        SHOW(result);
    }
}

static int next_events(int set, int ms)
{
    struct epoll_event event = {0};
    must(epoll_wait(set, &event, 1, ms));
    return (int)event.events;
}

static int watch(int set, int change, int fd, uint32_t wanted)
{
    return epoll_ctl(set, change, fd, &(struct epoll_event){wanted, {0}});
}

static void epoll(void)
{
    struct pair p = connected();
    int set = must(epoll_create1(0));
    SHOW(watch(set, EPOLL_CTL_ADD, p.opener, EPOLLIN));
    SHOW(watch(set, EPOLL_CTL_ADD, p.opener, EPOLLIN));
    SHOW(next_events(set, 0));
    SHOW(write(p.acceptor, "ab", 2));
    SHOW(next_events(set, PATIENCE_MS));
    SHOW(next_events(set, 0));

    SHOW(watch(set, EPOLL_CTL_MOD, p.opener, EPOLLIN | EPOLLONESHOT));
    SHOW(next_events(set, 0));
    SHOW(next_events(set, 0));

    SHOW(watch(set, EPOLL_CTL_MOD, p.opener, 0));
    abort_connection(p.acceptor);
    SHOW(next_events(set, PATIENCE_MS));

    close(p.opener);
    SHOW(next_events(set, 0));
    SHOW(watch(set, EPOLL_CTL_DEL, p.opener, 0));
}

static void edges(void)
{
    struct pair p = connected();
    int set = must(epoll_create1(0));
    must(watch(set, EPOLL_CTL_ADD, p.opener, EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET));
    SHOW(next_events(set, 0));
    SHOW(next_events(set, 0));

    /* Each arrival is an edge, and a read is none. */
    for (int i = 0; i < 2; i++) {
        SHOW(write(p.acceptor, "ab", 2));
        SHOW(next_events(set, PATIENCE_MS));
        SHOW(read(p.opener, buffer, 1));
        SHOW(next_events(set, 0));
    }
    SHOW(read(p.opener, buffer, 9));

    must(set_int(p.opener, SOL_SOCKET, SO_SNDBUF, 8192));
    long sum = fill(p.opener);
    (void)next_events(set, 0);
    while (sum > 0) {
        sum -= must(read(p.acceptor, buffer, sizeof buffer));
    }
    SHOW(next_events(set, PATIENCE_MS));

    close(p.acceptor);
    await(p.opener, POLLRDHUP);
    SHOW(next_events(set, PATIENCE_MS));
}

static void send_file(void)
{
    struct pair p = connected();
    int file = must(memfd_create("file", 0));
    off_t offset = 10;
    for (size_t i = 0; i < sizeof buffer; i++) {
        buffer[i] = (char)(i % PERIOD);
    }
    must(pwrite(file, buffer, 50000, 0));

    SHOW(sendfile(p.opener, file, &offset, 5));
    SHOW(offset);
    SHOW(lseek(file, 0, SEEK_CUR));
    SHOW(sendfile(p.opener, file, NULL, 60000));
    SHOW(lseek(file, 0, SEEK_CUR));
    SHOW(sendfile(p.opener, file, NULL, 1));
    SHOW(recv(p.acceptor, buffer, 50005, MSG_WAITALL));
    printf("%d %d %d\n", buffer[0], buffer[5], buffer[50004]);

    must(fcntl(p.opener, F_SETFL, O_NONBLOCK));
    must(ftruncate(file, LARGE));
    long sent = sendfile(p.opener, file, NULL, LARGE);
    SHOW(sent > 0 && sent < LARGE - 50000 && lseek(file, 0, SEEK_CUR) == 50000 + sent);
}

static void datagrams(void)
{
    int receiver = bound(SOCK_DGRAM, "127.0.0.1");
    int sender = must(socket(AF_INET, SOCK_DGRAM, 0));
    in_port_t port = port_of(receiver);
    SHOW(events(receiver));
    SHOW(write(sender, "a", 1));
    SHOW(listen(sender, 1));
    SHOW(send_to(sender, 65508, "127.0.0.1", port));
    SHOW(send_to(sender, 65507, "127.0.0.1", port));
    show_host("sender", own_address(sender));

    struct address from = {.bytes = sizeof from.six};
    SHOW(recvfrom(receiver, buffer, 3, MSG_PEEK | MSG_TRUNC, &from.any, &from.bytes));
    show_host("from", from);
    SHOW(from.four.sin_port == port_of(sender));
    SHOW(readable_bytes(receiver));

    struct msghdr message = {.msg_iov = &(struct iovec){buffer, 3}, .msg_iovlen = 1};
    SHOW(recvmsg(receiver, &message, 0));
    SHOW(message.msg_flags);
    SHOW(recv(receiver, buffer, 9, MSG_DONTWAIT));

    SHOW(send_to(sender, 0, "127.0.0.1", port));
    await(receiver, POLLIN);
    SHOW(events(receiver));
    SHOW(recv(receiver, buffer, 9, 0));

    struct mmsghdr list[] = {{message, 0}, {message, 0}};
    SHOW(connect_to(sender, "127.0.0.1", port));
    show_host("sender", own_address(sender));
    SHOW(sendmmsg(sender, list, 2, 0));
    SHOW(recvmmsg(receiver, list, 2, 0, NULL));
    SHOW(list[1].msg_len);

    /* A full buffer drops datagrams, and does not stop the sender. */
    int count = 0;
    for (int i = 0; i < 1000; i++) {
        must(send(sender, buffer, 20000, 0));
    }
    while (poll(&(struct pollfd){receiver, POLLIN, 0}, 1, count == 0 ? PATIENCE_MS : 0) == 1) {
        count += recv(receiver, buffer, 1, 0) == 1 ? 1 : 0;
    }
    SHOW(count > 1 && count < 900);
}

static void unreachable(void)
{
    /* A connected socket receives only from its peer, so its port is closed for all others. */
    int holder = bound(SOCK_DGRAM, "127.0.0.1");
    in_port_t closed = port_of(holder);
    must(connect_to(holder, "127.0.0.1", closed));

    int unconnected = bound(SOCK_DGRAM, "127.0.0.1");
    SHOW(send_to(unconnected, 1, "127.0.0.1", closed));

    int fd = bound(SOCK_DGRAM, "127.0.0.1");
    SHOW(connect_to(fd, "127.0.0.1", closed));
    SHOW(write(fd, "a", 1));
    await(fd, 0);
    SHOW(events(fd));
    SHOW(selected(fd));
    SHOW(write(fd, "a", 1));
    SHOW(write(fd, "a", 1));
    SHOW(read(fd, buffer, 1));
    SHOW(events(fd));

    SHOW(events(unconnected));
    SHOW(events(holder));
    SHOW(connect(fd, &(struct sockaddr){.sa_family = AF_UNSPEC}, sizeof(struct sockaddr)));
    SHOW(has_peer(fd));
}

static void addresses(void)
{
    int second = listening("127.0.0.2");
    in_port_t port = port_of(second);
    int third = tcp();
    SHOW(bind_to(third, "127.0.0.2", port));
    SHOW(bind_to(third, "0.0.0.0", port));
    SHOW(bind(third, &(struct sockaddr){.sa_family = AF_INET}, 3));
    SHOW(bind_to(third, "127.0.0.3", port));
    SHOW(bind_to(third, "127.0.0.4", 0));
    SHOW(connect_to(tcp(), "127.0.0.3", port));

    int fd = tcp();
    SHOW(connect_to(fd, "127.0.0.2", port));
    show_host("source", own_address(fd));

    int all = listening("0.0.0.0");
    struct address peer = {.bytes = sizeof peer.six};
    SHOW(connect_to(bound(SOCK_STREAM, "127.0.0.5"), "127.0.0.6", port_of(all)));
    show_host("own", own_address(must(accept(all, &peer.any, &peer.bytes))));
    show_host("peer", peer);
    SHOW(connect_to(tcp(), "0.0.0.0", port_of(all)));
    show_host("own", own_address(must(accept(all, NULL, NULL))));
}

static void reuse(void)
{
    static const int names[] = {SO_KEEPALIVE, SO_REUSEADDR, SO_REUSEPORT};
    for (int i = 0; i < 6; i++) {
        int type = i < 3 ? SOCK_STREAM : SOCK_DGRAM;
        int fds[2];
        for (int k = 0; k < 2; k++) {
            fds[k] = must(socket(AF_INET, type, 0));
            must(set_int(fds[k], SOL_SOCKET, names[i % 3], 1));
        }

        must(bind_to(fds[0], "127.0.0.7", 0));
        if (SHOW(bind_to(fds[1], "127.0.0.7", port_of(fds[0]))) == 0) {
            SHOW(listen(fds[0], 1));
            SHOW(listen(fds[1], 1));
        }
        close(fds[0]);
        close(fds[1]);
    }
}

static void ipv6(void)
{
    if (bind_to(socket(AF_INET6, SOCK_STREAM, 0), "::1", 0) < 0) {
        exit(NO_IPV6);
    }

    int both = listening("::");
    in_port_t port = port_of(both);
    show_host("listener", own_address(both));
    SHOW(bind_to(tcp(), "127.0.0.1", port));
    SHOW(set_int(both, IPPROTO_IPV6, IPV6_V6ONLY, 1));

    static const char *const hosts[] = {"::1", "127.0.0.2", "::ffff:127.0.0.1"};
    for (int i = 0; i < 3; i++) {
        int fd = bound(SOCK_STREAM, i == 1 ? "0.0.0.0" : "::");
        struct address peer = {.bytes = sizeof peer.six};
        SHOW(connect_to(fd, hosts[i], port));
        show_host("source", own_address(fd));
        show_host("own", own_address(must(accept(both, &peer.any, &peer.bytes))));
        show_host("peer", peer);
    }

    /* With IPV6_V6ONLY the same port is free for IPv4. */
    int only = must(socket(AF_INET6, SOCK_STREAM, 0));
    must(set_int(only, IPPROTO_IPV6, IPV6_V6ONLY, 1));
    SHOW(connect_to(only, "::ffff:127.0.0.1", port));
    SHOW(bind_to(only, "::ffff:127.0.0.1", 0));
    port = port_of(bound(SOCK_STREAM, "127.0.0.1"));
    SHOW(bind_to(only, "::", port));
    SHOW(listen(only, 1));
    SHOW(connect_to(tcp(), "127.0.0.1", port));

    int receiver = bound(SOCK_DGRAM, "::");
    for (int i = 0; i < 3; i++) {
        struct address from = {.bytes = sizeof from.six};
        SHOW(send_to(bound(SOCK_DGRAM, "::"), 2, hosts[i], port_of(receiver)));
        SHOW(recvfrom(receiver, buffer, 9, 0, &from.any, &from.bytes));
        show_host("from", from);
    }
}

static void options(void)
{
    static const int pairs[][2] = {
        {SOL_SOCKET, SO_REUSEADDR},  {SOL_SOCKET, SO_KEEPALIVE},      {SOL_SOCKET, SO_BROADCAST},
        {SOL_SOCKET, SO_SNDBUF},     {SOL_SOCKET, SO_RCVBUF},         {IPPROTO_TCP, TCP_NODELAY},
        {IPPROTO_TCP, TCP_KEEPIDLE}, {IPPROTO_TCP, TCP_USER_TIMEOUT}, {IPPROTO_TCP, TCP_KEEPINTVL}};
    int listener = listening("127.0.0.1");
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        SHOW(set_int(listener, pairs[i][0], pairs[i][1], 5000));
    }

    /* An accepted socket inherits them. */
    must(connect_to(tcp(), "127.0.0.1", port_of(listener)));
    int fd = must(accept(listener, NULL, NULL));
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        SHOW(get_int(fd, pairs[i][0], pairs[i][1]));
    }

    SHOW(get_int(fd, SOL_SOCKET, SO_TYPE));
    SHOW(get_int(fd, SOL_SOCKET, SO_DOMAIN));
    SHOW(get_int(fd, SOL_SOCKET, SO_PROTOCOL));
    SHOW(get_int(fd, SOL_SOCKET, SO_ACCEPTCONN));
    SHOW(get_int(listener, SOL_SOCKET, SO_ACCEPTCONN));
    SHOW(get_int(fd, IPPROTO_TCP, TCP_INFO) & 255);
    SHOW(get_int(fd, IPPROTO_IPV6, IPV6_V6ONLY));
    SHOW(set_int(fd, SOL_SOCKET, 9999, 1));
    SHOW(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, "a", 1));
    SHOW(set_int(bound(SOCK_DGRAM, "127.0.0.1"), IPPROTO_TCP, TCP_NODELAY, 1));

    struct timeval time = {2, 0};
    SHOW(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof time));
    time.tv_sec = 0;
    SHOW(getsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &time, &(socklen_t){sizeof time}));
    SHOW(time.tv_sec);
    time.tv_usec = 1000000;
    SHOW(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof time));
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } cases[] = {
#define X(name) {#name, name}
        X(unconnected),
        X(stream),
        X(connecting),
        X(refused),
        X(backlog),
        X(half_close),
        X(resets),
        X(sigpipe),
        X(backpressure),
        X(wait_all),
        X(timeouts),
        X(waking),
        X(epoll),
        X(edges),
        X(send_file),
        X(datagrams),
        X(unreachable),
        X(addresses),
        X(reuse),
        X(ipv6),
        X(options)
#undef X
    };

    setvbuf(stdout, NULL, _IOLBF, 0);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (argc < 2) {
            puts(cases[i].name);
        } else if (strcmp(argv[1], cases[i].name) == 0) {
            cases[i].run();
        }
    }
    return 0;
}
