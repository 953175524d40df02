/* SPDX-License-Identifier: MIT */
/* Both ends of a request to a starter. Only the owner of the home can reach the starter of a
 * cluster. Anyone can reach an abstract address, so both ends of that one check their peer. */
#include "children/starter.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/descriptors.h"
#include "base/file.h"
#include "base/process.h"
#include "base/random.h"
#include "base/text.h"
#include "supervisor/spawn.h"

#define OUTSIDE_VARIABLE "RAFTCTL_STARTER"

enum { ENVIRONMENT_BYTES = 192 << 10, REQUEST_S = 10 };

/* The descriptors of a request are the sockets of the nodes. */
struct starter_request {
    char cluster[RAFT_CLUSTER_NAME_MAX + 1];
    bool start_all;
    bool frozen;
    struct raft_owner owner;
    char environment[ENVIRONMENT_BYTES]; /* each variable ends with 0; the rest is not sent */
};

/* Returns a new socket that listens at this address or is connected to it. -1: see errno. */
static int open_socket(const struct sockaddr_un *name, bool listens)
{
    const struct sockaddr *address = (const struct sockaddr *)name;
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | (listens ? SOCK_NONBLOCK : 0), 0);
    if (fd < 0) {
        return -1;
    }

    bool is_open = listens ? bind(fd, address, sizeof *name) == 0 && listen(fd, SOMAXCONN) == 0
                           : connect(fd, address, sizeof *name) == 0;
    if (!is_open) {
        raft_file_close(&fd);
    }
    return fd;
}

static int open_in_home(const struct raft_paths *paths, bool listens)
{
    const char *home = getenv("RAFTCTL_HOME");
    int folder = open(home != nullptr ? home : "", O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0) {
        return -1;
    }

    /* The path of the home may be too long for an address. */
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    raft_text_format(name.sun_path, sizeof name.sun_path, "/proc/self/fd/%d/.starter-%s", folder,
                     paths->name);

    int fd = open_socket(&name, listens);
    raft_file_close(&folder);
    return fd;
}

static int open_abstract(const char *address, bool listens)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    raft_text_format(name.sun_path + 1, sizeof name.sun_path - 1, "%s", address);
    return open_socket(&name, listens);
}

/* Returns the process at the other end if it has our user and our namespaces, and otherwise 0. */
static pid_t find_equal_peer(int fd)
{
    struct ucred peer;
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}) != 0 ||
        peer.uid != geteuid()) {
        return 0;
    }

    static const char *const kinds[] = {"user", "mnt", "pid", "net"};
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        char theirs[48];
        char ours[48];
        raft_text_format(theirs, sizeof theirs, "/proc/%d/ns/%s", peer.pid, kinds[i]);
        raft_text_format(ours, sizeof ours, "/proc/self/ns/%s", kinds[i]);
        if (access(ours, F_OK) == 0 && !raft_file_is_same(theirs, ours)) {
            return 0;
        }
    }
    return peer.pid;
}

/* -- the part of up ---------------------------------------------------------------------------- */

/* Returns the number of bytes to send; 0 = the environment is too large. */
static size_t fill_request(struct starter_request *request, const struct raft_paths *paths,
                           const struct raft_supervisor_start *start)
{
    memcpy(request->cluster, paths->name, sizeof request->cluster);
    request->start_all = start->start_all;
    request->frozen = start->frozen;
    request->owner = start->owner;

    size_t used = 0;
    for (char *const *variable = environ; *variable != nullptr; variable++) {
        size_t bytes = strlen(*variable) + 1;
        if (bytes >= ENVIRONMENT_BYTES - used) {
            return 0;
        }

        memcpy(request->environment + used, *variable, bytes);
        used += bytes;
    }
    return offsetof(struct starter_request, environment) + used;
}

/* False: see errno. */
static bool send_request(int starter, const struct raft_paths *paths,
                         const struct raft_supervisor_start *start)
{
    static struct starter_request request;
    const struct raft_span data = {&request, fill_request(&request, paths, start)};
    if (data.bytes == 0) {
        errno = E2BIG;
        return false;
    }
    return raft_descriptors_send(starter, data, start->sockets, start->sockets_count) >= 0;
}

static void ask_starter(int starter, const struct raft_paths *paths,
                        const struct raft_supervisor_start *start, struct starter_reply *reply)
{
    if (!send_request(starter, paths, start)) {
        reply->error =
            raft_text_fail(reply->message, sizeof reply->message, RAFT_IO,
                           "cannot ask raftctl test or exec to start it: %s", strerror(errno));
    } else if (TEMP_FAILURE_RETRY(read(starter, reply, sizeof *reply)) != (ssize_t)sizeof *reply) {
        reply->error = raft_text_fail(reply->message, sizeof reply->message, RAFT_IO,
                                      "raftctl test or exec did not respond");
    }
    reply->message[sizeof reply->message - 1] = '\0';
}

enum raft_error starter_spawn(const struct raft_paths *paths,
                              const struct raft_supervisor_start *start, char *message,
                              size_t message_bytes)
{
    int starter = open_in_home(paths, false);
    if (starter < 0) {
        return raft_supervisor_spawn(paths, nullptr, start, message, message_bytes);
    }

    struct starter_reply reply = {.error = RAFT_OK};
    ask_starter(starter, paths, start, &reply);
    close(starter);

    raft_text_format(message, message_bytes, "%s", reply.message);
    return reply.error;
}

bool starter_ask_outside(const struct raft_paths *paths, const struct raft_supervisor_start *start,
                         struct starter_reply *reply)
{
    const char *address = getenv(OUTSIDE_VARIABLE);
    int starter = address != nullptr ? open_abstract(address, false) : -1;
    bool is_there = starter >= 0 && find_equal_peer(starter) != 0;
    if (is_there) {
        ask_starter(starter, paths, start, reply);
    }

    raft_file_close(&starter);
    return is_there;
}

/* -- the part of test and exec ----------------------------------------------------------------- */

int starter_open(const struct raft_paths *paths)
{
    return open_in_home(paths, true);
}

int starter_open_outside(void)
{
    char address[48];
    raft_text_format(address, sizeof address, "raftctl-starter-%016" PRIx64, raft_random_system());

    int starter = open_abstract(address, true);
    if (starter >= 0 && setenv(OUTSIDE_VARIABLE, address, 1) != 0) {
        raft_file_close(&starter);
    }
    return starter;
}

/* Returns the variables of a request as a list that ends with nullptr. The caller frees the list.
 */
static char **list_variables(char *text)
{
    size_t count = 0;
    for (const char *at = text; *at != '\0'; at += strlen(at) + 1) {
        count++;
    }

    char **variables = raft_calloc(count + 1, sizeof *variables);
    for (size_t i = 0; i < count; i++, text += strlen(text) + 1) {
        variables[i] = text;
    }
    return variables;
}

/* Fills `request` and `start`. Its environment ends with an empty variable. False: there is none.
 */
static bool receive_request(int requester, struct starter_request *request,
                            struct raft_supervisor_start *start)
{
    static int sockets[RAFT_SPAWN_SOCKETS_MAX];
    struct iovec data = {.iov_base = request, .iov_len = sizeof *request};
    struct raft_descriptors_message message = {
        .parts = &data, .parts_count = 1, .fds = sockets, .fds_max = RAFT_SPAWN_SOCKETS_MAX};

    /* The requester may have been paused since it connected. */
    const struct timeval patience = {.tv_sec = REQUEST_S};
    (void)setsockopt(requester, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);

    memset(request, 0, sizeof *request);
    if (raft_descriptors_receive(requester, &message, 0) <= 0) {
        return false;
    }

    request->cluster[RAFT_CLUSTER_NAME_MAX] = '\0';
    memset(request->environment + ENVIRONMENT_BYTES - 2, 0, 2);
    *start = (struct raft_supervisor_start){.start_all = request->start_all,
                                            .frozen = request->frozen,
                                            .owner = request->owner,
                                            .sockets = sockets,
                                            .sockets_count = (uint32_t)message.fds_count};
    return true;
}

int starter_serve(int starter, const struct raft_paths *paths, struct starter_reply *reply)
{
    static struct starter_request request;
    struct raft_supervisor_start start;
    int requester = accept4(starter, nullptr, nullptr, SOCK_CLOEXEC);
    if (requester < 0 || !receive_request(requester, &request, &start)) {
        raft_file_close(&requester);
        return -1;
    }

    /* The nodes get the environment of `up`, as they do outside a test. */
    char **own = environ;
    char **variables = list_variables(request.environment);
    environ = variables;
    reply->error =
        raft_supervisor_spawn(paths, nullptr, &start, reply->message, sizeof reply->message);
    environ = own;
    free(variables);

    for (uint32_t i = 0; i < start.sockets_count; i++) {
        close(start.sockets[i]);
    }
    return requester;
}

/* Takes on the directory and the limits of a process, and reads its program. False: see errno. */
static bool imitate(pid_t peer, char program[PATH_MAX])
{
    for (unsigned resource = 0; resource < RLIM_NLIMITS; resource++) {
        struct rlimit limit;
        if (prlimit(peer, resource, nullptr, &limit) == 0) {
            (void)setrlimit(resource, &limit); /* A hard limit above ours stays ours. */
        }
    }

    char path[48];
    raft_text_format(path, sizeof path, "/proc/%d/cwd", peer);
    if (chdir(path) != 0) {
        return false;
    }

    raft_text_format(path, sizeof path, "/proc/%d/exe", peer);
    return realpath(path, program) != nullptr;
}

/* Runs in a child of the starter's process. */
static void serve_in_place_of(pid_t peer, int requester)
{
    static struct starter_request request;
    struct raft_supervisor_start start;
    if (!receive_request(requester, &request, &start)) {
        return;
    }

    if (start.owner.pid == 0 && !raft_owner_find((uint32_t)getppid(), &start.owner)) {
        return;
    }

    static struct raft_paths paths;
    char program[PATH_MAX];
    struct starter_reply reply = {.error = RAFT_IO};
    environ = list_variables(request.environment);
    if (imitate(peer, program)) {
        reply.error = raft_paths_for(request.cluster, &paths, reply.message, sizeof reply.message);
    } else {
        raft_text_format(reply.message, sizeof reply.message,
                         "cannot read the directory and the program of up: %s", strerror(errno));
    }

    if (reply.error == RAFT_OK) {
        reply.error =
            raft_supervisor_spawn(&paths, program, &start, reply.message, sizeof reply.message);
    }
    starter_finish(requester, &reply);
}

static bool is_descendant(pid_t pid)
{
    while (pid > 0 && pid != getpid()) {
        pid = raft_process_parent(pid);
    }
    return pid > 0;
}

void starter_serve_outside(int starter)
{
    int requester = accept4(starter, nullptr, nullptr, SOCK_CLOEXEC);
    pid_t peer = find_equal_peer(requester);
    int unused = -1;
    pid_t child = is_descendant(peer) ? raft_spawn_worker(&unused) : -1;
    if (child == 0) {
        serve_in_place_of(peer, requester);
        _exit(0);
    }

    raft_file_close(&requester);
    if (child > 0) {
        close(unused);
        (void)TEMP_FAILURE_RETRY(waitpid(child, nullptr, 0));
    }
}

void starter_finish(int requester, const struct starter_reply *reply)
{
    (void)send(requester, reply, sizeof *reply, MSG_NOSIGNAL); /* After an error `up` has ended. */
    close(requester);
}
