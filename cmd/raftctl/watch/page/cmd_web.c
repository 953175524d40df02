/* SPDX-License-Identifier: MIT
 *
 * web: shows a running cluster in a browser. Opens the listeners and runs the loop; see web.h.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "base/assert.h"
#include "base/file.h"
#include "children/exit_watcher.h"
#include "page/web.h"

enum { POLL_MS = 30, BACKLOG = 64, OWN_FDS = 3 /* for signals, and the two listeners */ };

static void check_web(struct call *call);
static int run_web(struct call *call);

static const struct option_row web_options[] = {
    COUNT_OPTION('p', "port", "P", 1, 65535, "listen on this port (default: a free port)"),
    TEXT_OPTION(0, "listen", "ADDRESS", nullptr,
                "listen on this IPv4 address (default: 127.0.0.1)"),
    FLAG_OPTION(0, "share", "let others on the network watch"),
    TEXT_OPTION(0, "share-on", "ADDRESS", nullptr, "like --share, but only on this IPv4 address"),
    {.kind = OPTION_END},
};

const struct command command_web = {
    .name = "web",
    .group = GROUP_WATCH,
    .summary = "show the cluster in a browser",
    .usage = "",
    .details = "Serves a live view of the cluster until you press Ctrl-C, and prints its URL.\n"
               "The page has buttons to write, kill, partition and step, and each button shows\n"
               "the equivalent command. Click a node or message to select it, and press `End` to\n"
               "return to the live view.\n"
               "\n"
               "The URL ends with `#key=...`, and anyone who knows this key can control the\n"
               "cluster. The key is sent unencrypted. Across a network, use `ssh -L` or a TLS\n"
               "proxy that forwards the Authorization header, and keep the key in the URL.\n"
               "\n"
               "`--share` prints a second URL for up to 250 viewers, who can neither see stored\n"
               "values nor control the cluster.",
    .options = web_options,
    .flags = COMMAND_NO_JSON | COMMAND_NO_SCRIPT,
    .check = check_web,
    .run = run_web,
};

/* Returns a listening socket, or -1; *port gets the port if it was 0. */
static int listen_on(uint32_t address, uint16_t *port)
{
    struct sockaddr_in own = {
        .sin_family = AF_INET, .sin_port = htons(*port), .sin_addr.s_addr = htonl(address)};
    socklen_t bytes = sizeof own;
    int yes = 1;

    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 &&
        (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
         bind(fd, (struct sockaddr *)&own, sizeof own) != 0 || listen(fd, BACKLOG) != 0 ||
         getsockname(fd, (struct sockaddr *)&own, &bytes) != 0)) {
        raft_file_close(&fd);
        return -1;
    }

    *port = ntohs(own.sin_port);
    return fd;
}

static void make_key(char key[WEB_KEY_BYTES])
{
    static const char letters[] =
        "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_";
    unsigned char bytes[WEB_KEY_BYTES - 1];

    ssize_t got = getrandom(bytes, sizeof bytes, 0);
    ASSERT(got == (ssize_t)sizeof bytes);
    for (size_t i = 0; i < sizeof bytes; i++) {
        key[i] = letters[bytes[i] % 64];
    }
    key[WEB_KEY_BYTES - 1] = '\0';
}

static struct in_addr read_address(const struct call *call, const char *option,
                                   const char *fallback)
{
    struct in_addr address;
    const char *text = options_text(&call->options, option, fallback);
    if (inet_pton(AF_INET, text, &address) != 1) {
        fatal(call, EXIT_USAGE, "--%s: \"%s\" is not a valid IPv4 address", option, text);
    }
    return address;
}

/* Listens on the address with the key and, for --share, on one for viewers. Prints both. */
static void open_web(struct web *web)
{
    const struct options *options = &web->call->options;
    const char *share_on = options_text(options, "share-on", nullptr);
    const char *own_text = options_text(options, "listen", "127.0.0.1");
    struct in_addr shared = read_address(web->call, "share-on", "0.0.0.0");
    struct in_addr own = read_address(web->call, "listen", own_text);
    uint16_t own_port = (uint16_t)options_number(options, "port", 0);

    web->listener = listen_on(ntohl(own.s_addr), &own_port);
    if (web->listener < 0) {
        fatal(web->call, exit_of_errno(errno), "cannot listen on %s:%u: %s", own_text, own_port,
              strerror(errno));
    }
    printf("http://%s:%u/#key=%s\n", own.s_addr != 0 ? own_text : "127.0.0.1", own_port, web->key);

    if (share_on != nullptr || options_given(options, "share")) {
        uint16_t port = 0;
        web->shared = listen_on(ntohl(shared.s_addr), &port);
        if (web->shared < 0) {
            fatal(web->call, exit_of_errno(errno), "cannot listen for viewers: %s",
                  strerror(errno));
        }
        printf("http://%s:%u/\n", share_on != nullptr ? share_on : "ADDRESS-OF-THIS-MACHINE", port);
        say(web->call, "anyone on the network can watch at the second address, but cannot send "
                       "commands or see stored values");
    }

    (void)fflush(stdout);
    say(web->call, "open %s in a browser; press Ctrl-C to stop",
        web->shared >= 0 ? "the first address" : "this address");
}

/* Waits up to POLL_MS, then serves the clients. Returns false if a signal has come. */
static bool serve(struct web *web, int signals)
{
    struct pollfd fds[WEB_CONNECTIONS_MAX + OWN_FDS] = {{.fd = signals, .events = POLLIN},
                                                        {.fd = web->listener, .events = POLLIN},
                                                        {.fd = web->shared, .events = POLLIN}};
    struct web_connection *owners[WEB_CONNECTIONS_MAX];
    nfds_t count = OWN_FDS;

    for (uint32_t i = 0; i < WEB_CONNECTIONS_MAX; i++) {
        struct web_connection *one = &web->connections[i];
        if (one->phase != WEB_FREE) {
            owners[count - OWN_FDS] = one;
            fds[count++] = (struct pollfd){.fd = one->fd, .events = web_events(web, one)};
        }
    }

    (void)poll(fds, count, POLL_MS); /* The loop retries after EINTR. */
    for (nfds_t i = OWN_FDS; i < count; i++) {
        if (fds[i].revents != 0 && owners[i - OWN_FDS]->phase != WEB_FREE) {
            web_serve(web, owners[i - OWN_FDS], fds[i].revents);
        }
    }

    web_act_continue(web);
    web_accept(web, web->listener);
    if (web->shared >= 0) {
        web_accept(web, web->shared);
    }

    return fds[0].revents == 0;
}

static void close_clients(struct web *web, bool only_streaming)
{
    for (uint32_t i = 0; i < WEB_CONNECTIONS_MAX; i++) {
        enum web_phase phase = web->connections[i].phase;
        if (only_streaming ? phase == WEB_STREAMING : phase != WEB_FREE) {
            web_close(web, &web->connections[i]);
        }
    }
}

static void check_web(struct call *call)
{
    (void)read_address(call, "share-on", "0.0.0.0");
    (void)read_address(call, "listen", "0.0.0.0");
}

static int run_web(struct call *call)
{
    must(call_open(call, false));

    struct web *web = raft_calloc(1, sizeof *web);
    web->call = call;
    web->shared = -1;
    make_key(web->key);
    open_web(web);
    int signals = catch_signals();
    web->stream.file.paths = &call->paths;

    /* As in the dashboard, the output of a command is shown after its end. A remark that the
     * cluster is frozen would be outdated by then. */
    setenv("RAFTCTL_IN_TOP", "1", 1);

    do {
        bool is_new_recording = web_stream_read(&web->stream, call);
        if (is_new_recording) {
            close_clients(web, true); /* Their positions are those of the former recording. */
        }
    } while (serve(web, signals));

    web_act_end(web);
    web_stream_close(&web->stream);
    close_clients(web, false);
    raft_json_free(&web->nodes);
    free(web);
    return EXIT_DONE;
}
