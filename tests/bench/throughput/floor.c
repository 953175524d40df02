/* SPDX-License-Identifier: MIT
 *
 * The physical limit: no Raft and no encoding. The leader sends all entries, in one datagram if
 * they fit, every node writes them to a file that is already allocated, and syncs once. A round
 * ends when a majority has done so.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "contest.h"

enum {
    FILE_BYTES = 32 << 20,
    ROUND_BYTES_MAX = 16 << 20,
    PART_BYTES = 60000, /* of a datagram */
    PARTS_AHEAD = 3     /* parts of a round that a follower has not answered */
};

struct part {
    uint64_t number;  /* counts the parts of all rounds, from PARTS_AHEAD + 1 on */
    uint32_t is_last; /* of its round: sync */
    char payload[PART_BYTES];
};

struct answer {
    uint64_t number; /* all parts up to this one have arrived; the last of a round is on disk */
    uint32_t id;
};

static const size_t HEAD_BYTES = offsetof(struct part, payload);

struct file {
    int fd;
    off_t end;
};

static struct sockaddr_in make_address(uint16_t port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static int open_socket(uint16_t port)
{
    const struct sockaddr_in address = make_address(port);
    const int bytes = 4 << 20;
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes);
    return bind(fd, (const struct sockaddr *)&address, sizeof address) == 0 ? fd : -1;
}

static struct file make_file(const char *directory)
{
    static char zeros[1 << 20];
    char path[512];
    struct file file = {.end = 0};
    (void)snprintf(path, sizeof path, "%s/file", directory);
    file.fd = open(path, O_RDWR | O_CREAT, 0600);
    for (off_t at = 0; at < FILE_BYTES; at += (off_t)sizeof zeros) {
        if (pwrite(file.fd, zeros, sizeof zeros, at) != (ssize_t)sizeof zeros) {
            _exit(1);
        }
    }
    if (fsync(file.fd) != 0) {
        _exit(1);
    }
    return file;
}

static void write_part(struct file *file, const char *bytes, size_t count)
{
    if (file->end + (off_t)count > FILE_BYTES) {
        file->end = 0;
    }
    if (pwrite(file->fd, bytes, count, file->end) != (ssize_t)count) {
        _exit(1);
    }
    file->end += (off_t)count;
}

static void sync_file(const struct file *file)
{
    if (fdatasync(file->fd) != 0) {
        _exit(1);
    }
}

static void follow(int fd, struct file *file, uint32_t id, uint16_t leader)
{
    static struct part part;
    const struct sockaddr_in to = make_address(leader);
    struct answer answer = {.number = PARTS_AHEAD, .id = id}; /* ready */
    for (ssize_t bytes = 0;; bytes = recv(fd, &part, sizeof part, 0)) {
        if (bytes > (ssize_t)HEAD_BYTES) {
            write_part(file, part.payload, (size_t)bytes - HEAD_BYTES);
            answer.number = part.number;
        }
        if (bytes > (ssize_t)HEAD_BYTES && part.is_last) {
            sync_file(file);
        }
        (void)sendto(fd, &answer, sizeof answer, 0, (const struct sockaddr *)&to, sizeof to);
    }
}

/* Waits until this many followers have answered this part or a later one. */
static void wait_for(int fd, uint64_t answered[], uint64_t number, uint32_t followers)
{
    for (;;) {
        uint32_t count = 0;
        for (uint32_t id = 2; id <= CONTEST_NODES_MAX; id++) {
            count += answered[id] >= number;
        }
        struct answer answer;
        if (count >= followers) {
            return;
        }
        if (recv(fd, &answer, sizeof answer, 0) == (ssize_t)sizeof answer) {
            answered[answer.id] = answer.number;
        }
    }
}

static void send_part(const struct contest *contest, int fd, const struct part *part, size_t bytes)
{
    for (uint32_t id = 2; id <= contest->nodes; id++) {
        const struct sockaddr_in to = make_address(contest->ports[id]);
        (void)sendto(fd, part, HEAD_BYTES + bytes, 0, (const struct sockaddr *)&to, sizeof to);
    }
}

static void lead(struct contest *contest, int fd, struct file *file)
{
    static struct part part = {.number = PARTS_AHEAD};
    static uint64_t answered[CONTEST_NODES_MAX + 1];
    uint32_t fitting = ROUND_BYTES_MAX / contest->entry_bytes;
    uint32_t entries = contest->window < fitting ? contest->window : fitting;
    size_t round_bytes = (size_t)entries * contest->entry_bytes;
    wait_for(fd, answered, part.number, contest->nodes - 1);
    for (;;) {
        uint64_t start = contest_now_ns();
        for (size_t left = round_bytes; left > 0;) {
            size_t bytes = left < PART_BYTES ? left : PART_BYTES;
            left -= bytes;
            part.number++;
            part.is_last = left == 0;
            if (round_bytes > (size_t)PARTS_AHEAD * PART_BYTES) {
                wait_for(fd, answered, part.number - PARTS_AHEAD, contest->nodes - 1);
            }
            send_part(contest, fd, &part, bytes);
            write_part(file, part.payload, bytes);
        }
        sync_file(file);
        wait_for(fd, answered, part.number, contest->nodes / 2);
        for (uint32_t i = 0; i < entries; i++) {
            contest_commit(contest, start);
        }
    }
}

void contest_node(struct contest *contest, uint32_t id, const char *directory)
{
    int fd = open_socket(contest->ports[id]);
    struct file file = make_file(directory);
    if (fd >= 0 && id == 1) {
        lead(contest, fd, &file);
    } else if (fd >= 0) {
        follow(fd, &file, id, contest->ports[1]);
    }
}
