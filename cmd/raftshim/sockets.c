/* SPDX-License-Identifier: MIT
 *
 * The table of sockets and their buffers. socket_call() brings the many forms of send and receive
 * into one, and passes each call to tcp.c or udp.c. add_frames() does the same with the driver's
 * frames. `a` is the array of a call's arguments.
 */
#include "sockets.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/uio.h>

/* Only the driver's clients can fill an input buffer, because they ignore the window. */
enum { INPUT_BYTES = 16 << 20, COMPACT_BYTES = 1 << 16, SENDFILE_BYTES = 1 << 14 };

struct shim_socket sockets[SOCKETS];
struct shim_socket *sockets_end = sockets;

void refuse_socket(const char *feature)
{
    end_life(RAFT_VIRTUAL_SOCKETS, 0, channel->is_server ? feature : "");
}

struct shim_socket *make_socket(bool is_stream, bool is_ipv6)
{
    struct shim_socket *s = sockets;
    while (s->state != UNUSED) {
        if (++s == sockets + SOCKETS) {
            end_life(RAFT_VIRTUAL_LIMIT, SOCKETS, "sockets");
        }
    }
    if (s >= sockets_end) {
        sockets_end = s + 1;
    }

    char *buffer = s->data; /* The slot keeps it. */
    *s = (struct shim_socket){UNCONNECTED, is_stream, is_ipv6, .data = buffer};
    s->bound.host = s->own.host = is_ipv6 ? RAFT_FRAME_ANY : RAFT_FRAME_ANY_IPV4;
    set_default_options(s);
    return s;
}

long open_socket(const union shim_word *a)
{
    int type = a[1].i & ~(SOCK_NONBLOCK | SOCK_CLOEXEC);
    int protocol = a[2].i;
    if (a[0].i == AF_UNIX || a[0].i == AF_NETLINK) {
        return NOT_OURS;
    }

    if (a[0].i != AF_INET && a[0].i != AF_INET6) {
        return deny(EAFNOSUPPORT, "a socket of a family other than IPv4 and IPv6", false);
    }

    /* Go asks for Multipath TCP first, which many kernels lack. */
    bool is_tcp = type == SOCK_STREAM && (protocol == 0 || protocol == IPPROTO_TCP);
    bool is_udp = type == SOCK_DGRAM && (protocol == 0 || protocol == IPPROTO_UDP);
    if (!is_tcp && !is_udp) {
        return deny(EPROTONOSUPPORT, "a protocol other than TCP and UDP",
                    protocol == IPPROTO_MPTCP);
    }

    return add_socket(make_socket(is_tcp, a[0].i == AF_INET6), a[1].i);
}

void close_socket(struct shim_socket *s)
{
    if (s->is_stream) {
        tcp_close(s);
    }
    s->state = UNUSED;
}

void close_sockets(void)
{
    for (struct shim_socket *s = sockets; s < sockets_end; s++) {
        if (s->state != UNUSED) {
            close_socket(s);
        }
    }
}

int socket_events(const struct shim_socket *s, long *changes)
{
    int events = s->is_stream ? tcp_events(s) : udp_events(s);
    *changes = s->changes;
    return events | (events & POLLIN ? POLLRDNORM : 0) | (events & POLLOUT ? POLLWRNORM : 0) |
           (s->error != 0 ? POLLERR : 0);
}

void note_socket_change(struct shim_socket *s)
{
    s->changes++;
    wake_file_waiters();
}

long take_error(struct shim_socket *s)
{
    long error = s->error;
    s->error = 0;
    return -error;
}

long deadline_after(long timeout_ns)
{
    return timeout_ns != 0 ? now + timeout_ns : NEVER;
}

long await_socket(int flags, long deadline)
{
    if ((flags & MSG_DONTWAIT) != 0 || now >= deadline) {
        return note_empty_poll(-EAGAIN);
    }
    return await_files(deadline) ? 0 : -EINTR;
}

void store_input(struct shim_socket *s, const void *from, long bytes)
{
    if (s->tail + bytes > INPUT_BYTES) {
        end_life(RAFT_VIRTUAL_LIMIT, INPUT_BYTES, "unread bytes in a socket");
    }

    if (s->data == nullptr) {
        s->data = allocate(INPUT_BYTES);
    }
    memcpy(s->data + s->tail, from, (size_t)bytes);
    s->tail += bytes;
}

void drop_input(struct shim_socket *s, long bytes)
{
    s->head += bytes;
    long left = s->tail - s->head;

    /* Moves the rest to the front when that costs less than reading up to it did. */
    if (left == 0 || (s->head >= COMPACT_BYTES && s->head >= left)) {
        memcpy(s->data, s->data + s->head, (size_t)left);
        s->head = 0;
        s->tail = left;
    }
}

/* Returns the next piece of the program's buffers, of at most `most` bytes, and moves past it. */
static struct iovec next_piece(struct shim_transfer *transfer, long most)
{
    const struct iovec *part = &transfer->message->msg_iov[transfer->part];
    size_t bytes = part->iov_len - transfer->offset;
    const struct iovec piece = {(char *)part->iov_base + transfer->offset,
                                bytes < (size_t)most ? bytes : (size_t)most};

    transfer->left -= (long)piece.iov_len;
    transfer->offset += piece.iov_len;
    if (transfer->offset == part->iov_len) {
        transfer->part++;
        transfer->offset = 0;
    }
    return piece;
}

void gather(struct shim_transfer *transfer, char *to, long bytes)
{
    for (long done = 0; done < bytes;) {
        const struct iovec piece = next_piece(transfer, bytes - done);
        memcpy(to + done, piece.iov_base, piece.iov_len);
        done += (long)piece.iov_len;
    }
}

void scatter(struct shim_transfer *transfer, const char *from, long bytes)
{
    for (long done = 0; done < bytes;) {
        const struct iovec piece = next_piece(transfer, bytes - done);
        if (from != nullptr) {
            memcpy(piece.iov_base, from + done, piece.iov_len);
        }
        done += (long)piece.iov_len;
    }
}

/* Returns the size of all its buffers, or a negative errno. */
static long count_bytes(const struct msghdr *message)
{
    long sum = 0;
    if (message->msg_iovlen > UIO_MAXIOV) {
        return -EMSGSIZE;
    }

    for (size_t i = 0; i < message->msg_iovlen; i++) {
        if (message->msg_iov[i].iov_len > (size_t)(LONG_MAX - sum)) {
            return -EINVAL;
        }
        sum += (long)message->msg_iov[i].iov_len;
    }
    return sum;
}

/* A thread that moves data is not polling in a loop, however many of its other sockets are idle. */
static long end_transfer(long result)
{
    if (result > 0) {
        current->empty_polls = 0;
    }
    return result;
}

static long send_message(struct shim_socket *s, struct msghdr *message, int flags)
{
    if ((flags & MSG_OOB) != 0) {
        refuse_socket("urgent data (MSG_OOB)");
    }
    if ((flags & MSG_FASTOPEN) != 0) {
        refuse_socket("TCP Fast Open");
    }
    if (message->msg_controllen != 0) {
        refuse_socket("control messages in sendmsg()");
    }

    struct shim_transfer transfer = {message, flags, .left = count_bytes(message)};
    if (transfer.left < 0) {
        return transfer.left;
    }
    return end_transfer(s->is_stream ? tcp_send(s, &transfer) : udp_send(s, &transfer));
}

static long receive_message(struct shim_socket *s, struct msghdr *message, int flags)
{
    if ((flags & MSG_ERRQUEUE) != 0) {
        return -EAGAIN;
    }
    if ((flags & MSG_OOB) != 0 && s->is_stream) { /* Nobody can have sent any. */
        return -EINVAL;
    }

    struct shim_transfer transfer = {message, flags, .left = count_bytes(message)};
    if (transfer.left < 0) {
        return transfer.left;
    }

    message->msg_controllen = 0;
    message->msg_flags = 0;
    return end_transfer(s->is_stream ? tcp_receive(s, &transfer) : udp_receive(s, &transfer));
}

/* Answers recvfrom(). */
static long receive_from(struct shim_socket *s, const union shim_word *a, int flags)
{
    socklen_t *room = a[4].p != nullptr ? a[5].p : nullptr;
    struct msghdr message = {.msg_name = a[4].p,
                             .msg_namelen = room != nullptr ? *room : 0,
                             .msg_iov = &(struct iovec){a[1].p, a[2].bytes},
                             .msg_iovlen = 1};
    long result = receive_message(s, &message, a[3].i | flags);
    if (result < 0 || a[4].p == nullptr) {
        return result;
    }

    if (room == nullptr) {
        return -EFAULT;
    }
    *room = message.msg_namelen;
    return result;
}

/* Answers sendmmsg() and recvmmsg(). The latter looks at its timeout only between messages. */
static long transfer_many(struct shim_socket *s, bool sends, const union shim_word *a, int flags)
{
    struct mmsghdr *list = a[1].p;
    long deadline = sends ? NEVER : deadline_of(a[4].p, false, 0);
    int count = 0;
    flags |= a[3].i;

    while (count < a[2].i) {
        struct msghdr *message = &list[count].msg_hdr;
        long result = sends ? send_message(s, message, flags) : receive_message(s, message, flags);
        if (result < 0) {
            return count > 0 ? count : result;
        }

        list[count++].msg_len = (unsigned)result;
        if (now >= deadline || (sends && result < count_bytes(message))) {
            break;
        }
        if ((flags & MSG_WAITFORONE) != 0) {
            flags |= MSG_DONTWAIT;
        }
    }
    return count;
}

/* Answers sendfile(). Its arguments are: socket, file, address of an offset, count. */
static long send_file(struct shim_socket *s, const union shim_word *a, int flags)
{
    char buffer[SENDFILE_BYTES];
    long *offset = a[2].p;
    long start = offset != nullptr ? *offset : REAL(lseek, a[1].fd, 0, SEEK_CUR);
    if (start < 0) {
        return start == -EBADF ? -EBADF : -EINVAL;
    }
    if (!s->is_stream) {
        refuse_socket("sendfile() with UDP");
    }

    long sum = 0;
    long result = 0;
    while ((size_t)sum < a[3].bytes) {
        size_t left = a[3].bytes - (size_t)sum;
        long bytes = result = REAL(pread64, a[1].fd, buffer,
                                   left < sizeof buffer ? left : sizeof buffer, start + sum);
        if (bytes <= 0) {
            break;
        }

        struct msghdr message = {.msg_iov = &(struct iovec){buffer, (size_t)bytes},
                                 .msg_iovlen = 1};
        result = send_message(s, &message, flags);
        sum += result > 0 ? result : 0;
        if (result < bytes) {
            break;
        }
    }

    if (offset != nullptr) {
        *offset = start + sum;
    } else {
        REAL(lseek, a[1].fd, start + sum, SEEK_SET);
    }
    return sum > 0 ? sum : result;
}

static long control_socket(const struct shim_socket *s, const union shim_word *a)
{
    int *value = a[2].p;
    if (a[1].i == FIOASYNC && *value != 0) {
        refuse_socket("a socket that raises SIGIO");
    }
    if (a[1].i != FIONREAD && a[1].i != TIOCOUTQ) {
        return NOT_OURS;
    }
    if (s->state == LISTENING) {
        return -EINVAL;
    }

    if (a[1].i == FIONREAD) {
        *value = (int)(s->is_stream ? s->tail - s->head : udp_next_bytes(s));
    } else {
        *value = (int)tcp_unsent_bytes(s);
    }
    return 0;
}

static long shut_socket_down(struct shim_socket *s, int how)
{
    if (how < SHUT_RD || how > SHUT_RDWR) {
        return -EINVAL;
    }

    note_socket_change(s);
    return s->is_stream ? tcp_shut_down(s, how) : udp_shut_down(s, how);
}

long socket_call(struct shim_socket *s, long number, const union shim_word *a, bool waits)
{
    int flags = waits ? 0 : MSG_DONTWAIT;
    struct msghdr one = {.msg_iov = &(struct iovec){a[1].p, a[2].bytes}, .msg_iovlen = 1};
    struct msghdr parts = {.msg_iov = a[1].p, .msg_iovlen = (size_t)a[2].i};
    make_room_for_frame();

    switch (number) {
    case SYS_bind: return bind_socket(s, a[1].p, a[2].i);
    case SYS_listen: return s->is_stream ? tcp_listen(s, a[1].i) : -EOPNOTSUPP;
    case SYS_accept: return s->is_stream ? tcp_accept(s, a, 0, flags) : -EOPNOTSUPP;
    case SYS_accept4: return s->is_stream ? tcp_accept(s, a, a[3].i, flags) : -EOPNOTSUPP;
    case SYS_connect:
        return s->is_stream ? tcp_connect(s, a[1].p, a[2].i, flags)
                            : udp_connect(s, a[1].p, a[2].i);
    case SYS_shutdown: return shut_socket_down(s, a[1].i);
    case SYS_getsockopt: return get_option(s, a);
    case SYS_setsockopt: return set_option(s, a);
    case SYS_getsockname: return give_address(s, s->own, a[1].p, a[2].p);
    case SYS_getpeername:
        return s->state == CONNECTED ? give_address(s, s->peer, a[1].p, a[2].p) : -ENOTCONN;
    case SYS_read: return a[2].n == 0 ? 0 : receive_message(s, &one, flags);
    case SYS_readv: return receive_message(s, &parts, flags);
    case SYS_recvfrom: return receive_from(s, a, flags);
    case SYS_recvmsg: return receive_message(s, a[1].p, a[2].i | flags);
    case SYS_recvmmsg: return transfer_many(s, false, a, flags);
    case SYS_write: return send_message(s, &one, flags);
    case SYS_writev: return send_message(s, &parts, flags);
    case SYS_sendto:
        one.msg_name = a[4].p;
        one.msg_namelen = (socklen_t)a[5].i;
        return send_message(s, &one, a[3].i | flags);
    case SYS_sendmsg: return send_message(s, a[1].p, a[2].i | flags);
    case SYS_sendmmsg: return transfer_many(s, true, a, flags);
    case SYS_sendfile: return send_file(s, a, flags);
    case SYS_ioctl: return control_socket(s, a);
    case SYS_fcntl:
        if (a[1].i == F_SETFL && (a[2].n & O_ASYNC) != 0) {
            refuse_socket("a socket that raises SIGIO");
        }
        return NOT_OURS;
    default: return NOT_OURS;
    }
}

void add_frames(const char *from, long bytes)
{
    for (long at = 0; at < bytes;) {
        struct raft_frame frame;
        memcpy(&frame, from + at, sizeof frame);
        const char *data = from + at + sizeof frame;
        at += (long)sizeof frame + frame.bytes;

        struct raft_frame answer;
        bool is_taken = frame.connection != 0 ? tcp_take(&frame, data) : udp_take(&frame, data);
        if (!is_taken && raft_frame_refuse(&frame, &answer)) {
            write_frame(&answer);
        }
    }
}
