/* SPDX-License-Identifier: MIT
 *
 * Sends requests to a server without blocking: over HTTP, over plain TCP, or by running a command.
 * libcurl runs HTTP requests. For TCP and remote calls it only connects; serve_stream() then sends
 * and reads, as it reads the output of a command. All descriptors and one timer are in one epoll
 * set. set_outcome() marks a request as over, and raft_probe_poll() then calls its callback and
 * frees it.
 */
#include "probe/ask.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <curl/curl.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "probe/session.h"
#include "process/process.h"

enum { EVENTS = 32, CHUNK_BYTES = 65536 };
enum { KEEP_SECONDS = 60 }; /* of an address that was looked up, and of a connection */

enum { DROPPING_MS = 3000 };

static const char dropped[] =
    "the server closed the TLS connection; it may need a different tls.cert and tls.key";

/* The mark of libcurl's sockets in epoll. All other descriptors only wake the caller. */
#define OF_CURL (UINT64_C(1) << 32)

struct ask { /* a request that is under way */
    struct ask *next;
    struct raft_probe_request request; /* a copy; the texts that it points to may be freed */
    struct raft_probe_answer answer;
    bool is_over;
    bool is_tls;
    bool has_head; /* the HTTP header is whole */
    uint64_t deadline_ms;
    CURL *easy; /* for TCP it only connects */
    struct curl_slist *headers;
    struct raft_program *program;       /* the command; nullptr = HTTP or TCP */
    struct raft_probe_session *session; /* nullptr = the request uses none */
    int stream;     /* the TCP connection, or the output of the command; -1 = none */
    char *body;     /* a copy of that of the request; nullptr = it is a command */
    size_t sent;    /* bytes of it, over TCP or to a session */
    char *received; /* the answer so far */
    char why[256];
};

struct raft_probe {
    int epoll;
    int timer;
    uint64_t wake_ms;   /* of the timer; UINT64_MAX = never */
    uint64_t failed_ms; /* when a request last failed; 0 = never */
    /* With TLS 1.3 a server refuses a client only after the request was sent, and the outcome of a
     * write would be unknown. So none is sent while a server that has never answered drops reads.
     */
    uint64_t dropping_until_ms;
    bool has_tls_answer;
    raft_probe_preparer *prepare; /* nullptr = none */
    CURLM *multi;
    struct ask *asks;
    struct raft_probe_session *idle_sessions;
};

/* Sets the events that epoll reports for a descriptor; 0 removes it. */
static void set_events(const struct raft_probe *probe, int fd, uint32_t events, uint64_t mark)
{
    struct epoll_event event = {.events = events, .data.u64 = mark | (uint32_t)fd};
    if (events == 0) {
        (void)epoll_ctl(probe->epoll, EPOLL_CTL_DEL, fd, nullptr); /* It may not be there. */
    } else if (epoll_ctl(probe->epoll, EPOLL_CTL_MOD, fd, &event) != 0) {
        (void)epoll_ctl(probe->epoll, EPOLL_CTL_ADD, fd, &event); /* Else the request times out. */
    }
}

static int watch_socket(CURL *, curl_socket_t fd, int what, void *probe, void *)
{
    uint32_t in = what == CURL_POLL_IN || what == CURL_POLL_INOUT ? EPOLLIN : 0;
    uint32_t out = what == CURL_POLL_OUT || what == CURL_POLL_INOUT ? EPOLLOUT : 0;
    set_events(probe, fd, in | out, OF_CURL);
    return 0;
}

struct raft_probe *raft_probe_open(void)
{
    struct raft_probe *probe = raft_calloc(1, sizeof *probe);
    probe->wake_ms = UINT64_MAX;
    probe->multi = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK ? curl_multi_init() : nullptr;
    probe->epoll = epoll_create1(EPOLL_CLOEXEC);
    probe->timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
    if (probe->multi == nullptr || probe->epoll < 0 || probe->timer < 0) {
        raft_probe_close(&probe);
        return nullptr;
    }

    set_events(probe, probe->timer, EPOLLIN, 0);
    curl_multi_setopt(probe->multi, CURLMOPT_SOCKETFUNCTION, watch_socket);
    curl_multi_setopt(probe->multi, CURLMOPT_SOCKETDATA, probe);
    return probe;
}

void raft_probe_prepare_sockets(struct raft_probe *probe, raft_probe_preparer *prepare)
{
    probe->prepare = prepare;
}

static curl_socket_t open_socket(void *context, curlsocktype, struct curl_sockaddr *to)
{
    const struct raft_probe *probe = context;
    int fd = socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
    if (fd >= 0 && probe->prepare != nullptr) {
        probe->prepare(fd, &to->addr, to->addrlen);
    }
    return fd;
}

int raft_probe_fd(const struct raft_probe *probe)
{
    return probe->epoll;
}

void raft_probe_wake(struct raft_probe *probe, uint32_t ms)
{
    /* Adds 1 ns, because a time of 0 would stop the timer. */
    const struct itimerspec time = {.it_value = {ms / 1000, ms % 1000 * 1000000L + 1}};
    if (raft_clock_ms() + ms < probe->wake_ms) {
        probe->wake_ms = raft_clock_ms() + ms;
        (void)timerfd_settime(probe->timer, 0, &time, nullptr); /* Its arguments are valid. */
    }
}

/* Marks the request as over; only the first call counts. failure nullptr: the answer is whole. */
static void set_outcome(struct ask *ask, const char *failure, bool is_success)
{
    if (!ask->is_over) {
        ask->is_over = true;
        ask->answer.failure = failure;
        ask->answer.is_success = failure == nullptr && is_success;
    }
}

/* libcurl's write callback: its items have one byte. Returns 0 to end the transfer. */
static size_t append_received(char *data, size_t, size_t bytes, void *context)
{
    struct ask *ask = context;
    struct raft_span *kept = &ask->answer.text.bytes;
    char *input = bytes <= RAFT_PROBE_ANSWER_MAX - kept->bytes
                      ? realloc(ask->received, kept->bytes + bytes + 1)
                      : nullptr;
    if (input == nullptr) {
        ask->answer.is_too_large = true;
        set_outcome(ask, "the response exceeds 2 MiB", false);
        return 0;
    }

    memcpy(input + kept->bytes, data, bytes);
    ask->received = input;
    *kept = (struct raft_span){input, kept->bytes + bytes};
    return bytes;
}

/* libcurl's header callback. Notes whether the header is complete, because libcurl reports no error
 * if the connection ends within it. */
static size_t on_header_line(char *line, size_t, size_t bytes, void *context)
{
    struct ask *ask = context;
    bool is_status = bytes >= strlen("HTTP/") && memcmp(line, "HTTP/", strlen("HTTP/")) == 0;
    bool is_blank = line[0] == '\r' || line[0] == '\n';
    ask->has_head = !is_status && (ask->has_head || is_blank); /* A status line begins a new one. */
    return bytes;
}

static void add_header(struct ask *ask, const char *line)
{
    for (const struct curl_slist *at = ask->headers; line != nullptr && at != nullptr;
         at = at->next) {
        if (strncasecmp(at->data, line, strcspn(line, ":") + 1) == 0) {
            line = nullptr;
        }
    }

    if (line != nullptr) {
        ask->headers = curl_slist_append(ask->headers, line);
    }
}

/* The tarball's libcurl cannot know where the host keeps its bundle of certificate authorities. */
static void trust_system_bundle(CURL *easy)
{
    static const char *const bundles[] = {
        "/etc/ssl/certs/ca-certificates.crt", /* Debian, Alpine, Arch */
        "/etc/ssl/certs/ca-bundle.crt",       /* Fedora, RHEL */
    };

    for (size_t i = 0; i < sizeof bundles / sizeof bundles[0]; i++) {
        if (access(bundles[i], R_OK) == 0) {
            curl_easy_setopt(easy, CURLOPT_CAINFO, bundles[i]);
            return;
        }
    }
}

static void set_tls(struct ask *ask, const struct raft_probe_request *request)
{
    if (request->ca != nullptr) { /* It replaces the authorities of the system. */
        curl_easy_setopt(ask->easy, CURLOPT_CAINFO, request->ca);
        curl_easy_setopt(ask->easy, CURLOPT_CAPATH, (const char *)nullptr);
    } else if (curl_version_info(CURLVERSION_NOW)->cainfo == nullptr) {
        trust_system_bundle(ask->easy);
    }

    curl_easy_setopt(ask->easy, CURLOPT_SSLCERT, request->cert);
    curl_easy_setopt(ask->easy, CURLOPT_SSLKEY, request->key);
}

static void set_http(struct ask *ask, const struct raft_probe_request *request)
{
    /* An empty Expect removes libcurl's own, with which it would wait for "100 Continue". */
    add_header(ask, "Expect:");
    for (size_t i = 0; i < RAFT_PROBE_HEADERS; i++) {
        add_header(ask, request->headers[i]);
    }
    add_header(ask, request->is_json ? "Content-Type: application/json" : nullptr);

    set_tls(ask, request);

    curl_easy_setopt(ask->easy, CURLOPT_HTTPHEADER, ask->headers);
    curl_easy_setopt(ask->easy, CURLOPT_CUSTOMREQUEST, request->method);
    curl_easy_setopt(ask->easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(ask->easy, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(ask->easy, CURLOPT_WRITEFUNCTION, append_received);
    curl_easy_setopt(ask->easy, CURLOPT_WRITEDATA, ask);
    curl_easy_setopt(ask->easy, CURLOPT_HEADERFUNCTION, on_header_line);
    curl_easy_setopt(ask->easy, CURLOPT_HEADERDATA, ask);

    if (request->body.bytes > 0 || strcmp(request->method, "GET") != 0) {
        curl_easy_setopt(ask->easy, CURLOPT_POSTFIELDSIZE, (long)request->body.bytes);
        curl_easy_setopt(ask->easy, CURLOPT_POSTFIELDS, ask->body);
    }
}

/* Limits the age of reused connections and DNS results to the time since the last failure: the
 * server may have moved. */
static void limit_reuse(const struct raft_probe *probe, const struct ask *ask)
{
    uint64_t since = (raft_clock_ms() - probe->failed_ms) / 1000;
    long seconds = since < KEEP_SECONDS ? (long)since : KEEP_SECONDS;
    /* A write gets its own connection: libcurl repeats a request if a reused one breaks. */
    long is_one_use = ask->request.method != nullptr && (ask->request.is_write || seconds == 0);
    curl_easy_setopt(ask->easy, CURLOPT_FRESH_CONNECT, is_one_use);
    curl_easy_setopt(ask->easy, CURLOPT_FORBID_REUSE, is_one_use);
    curl_easy_setopt(ask->easy, CURLOPT_MAXLIFETIME_CONN, seconds);
    curl_easy_setopt(ask->easy, CURLOPT_DNS_CACHE_TIMEOUT, seconds);
}

static void copy_body(struct ask *ask, struct raft_span body)
{
    ask->body = raft_malloc(body.bytes + 1);
    memcpy(ask->body, body.bytes > 0 ? body.data : "", body.bytes);
}

static void begin_transfer(struct raft_probe *probe, struct ask *ask,
                           const struct raft_probe_request *request)
{
    ask->is_tls = strncmp(request->url, "https://", 8) == 0;

    /* The server would probably drop this write too, and its outcome would then be unknown. */
    if (ask->is_tls && request->is_write && !probe->has_tls_answer &&
        raft_clock_ms() < probe->dropping_until_ms) {
        set_outcome(ask, dropped, false);
        return;
    }

    if (strncmp(request->url, "http://", 7) != 0 && !ask->is_tls) {
        set_outcome(ask, "the address must begin with http:// or https://", false);
        return;
    }

    ask->easy = curl_easy_init();
    ASSERT(ask->easy != nullptr);
    curl_easy_setopt(ask->easy, CURLOPT_URL, request->url);
    curl_easy_setopt(ask->easy, CURLOPT_PROXY, "");
    curl_easy_setopt(ask->easy, CURLOPT_NOSIGNAL, 1L);
#if LIBCURL_VERSION_NUM >= 0x075700
    curl_easy_setopt(ask->easy, CURLOPT_QUICK_EXIT, 1L); /* Do not wait for a name server. */
#endif
    curl_easy_setopt(ask->easy, CURLOPT_PRIVATE, ask);
    curl_easy_setopt(ask->easy, CURLOPT_OPENSOCKETFUNCTION, open_socket);
    curl_easy_setopt(ask->easy, CURLOPT_OPENSOCKETDATA, probe);

    limit_reuse(probe, ask);

    /* From here on the server may get the request. note_failure() takes this back after an error
     * that comes before the sending. */
    ask->answer.is_sent = true;
    copy_body(ask, request->body);

    if (request->method != nullptr) { /* A request over plain TCP has no method. */
        set_http(ask, request);
    } else {
        curl_easy_setopt(ask->easy, CURLOPT_CONNECT_ONLY, 1L);
    }

    (void)curl_multi_add_handle(probe->multi, ask->easy); /* Else the request times out. */
}

static char *const *find_environment(const struct raft_probe_request *request)
{
    return request->environment != nullptr ? request->environment : environ;
}

static void begin_command(struct raft_probe *probe, struct ask *ask,
                          const struct raft_probe_request *request)
{
    int ends[2] = {-1, -1};
    int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
    bool has_pipe = null >= 0 && pipe2(ends, O_CLOEXEC) == 0;
    const struct raft_program_options options = {.argv = request->argv,
                                                 .environment = find_environment(request),
                                                 .folder = request->folder,
                                                 .input = null,
                                                 .output = ends[1],
                                                 .errors = ends[1]};
    ask->stream = ends[0];

    if (!has_pipe || fcntl(ends[0], F_SETFL, O_NONBLOCK) != 0) {
        set_outcome(ask, strerror(errno), false);
    } else if (raft_program_start(&options, &ask->program, ask->why, sizeof ask->why) != RAFT_OK) {
        set_outcome(ask, ask->why, false);
    } else {
        ask->answer.is_sent = true;
        set_events(probe, ends[0], EPOLLIN, 0);
        set_events(probe, raft_program_fd(ask->program), EPOLLIN, 0);
    }

    raft_file_close(&null);
    raft_file_close(&ends[1]);
}

static void begin_session(struct raft_probe *probe, struct ask *ask,
                          const struct raft_probe_request *request)
{
    ask->session =
        raft_probe_session_acquire(&probe->idle_sessions, request->argv, find_environment(request),
                                   request->folder, ask->why, sizeof ask->why);
    if (ask->session == nullptr) {
        set_outcome(ask, ask->why, false);
        return;
    }

    copy_body(ask, request->body);
    ask->answer.is_sent = true;
    ask->stream = ask->session->output;
    set_events(probe, raft_program_fd(ask->session->program), EPOLLIN, 0);
}

void raft_probe_ask(struct raft_probe *probe, const struct raft_probe_request *request)
{
    struct ask *ask = raft_malloc(sizeof *ask);
    *ask = (struct ask){.next = probe->asks,
                        .request = *request,
                        .answer.text.bytes = {"", 0},
                        .deadline_ms = raft_clock_ms() + request->timeout_ms,
                        .stream = -1};
    probe->asks = ask;

    if (probe->timer < 0) { /* A callback asks again during raft_probe_close(). */
        set_outcome(ask, "the node is shutting down", false);
    } else if (request->url != nullptr) {
        begin_transfer(probe, ask, request);
    } else if (request->is_session) {
        begin_session(probe, ask, request);
    } else {
        begin_command(probe, ask, request);
    }

    raft_probe_wake(probe, 0);
}

static void note_failure(struct raft_probe *probe, struct ask *ask, CURLcode result)
{
    static const struct {
        CURLcode result;
        const char *text; /* nullptr = that of libcurl */
    } unsent[] = {{CURLE_COULDNT_CONNECT, nullptr},
                  {CURLE_COULDNT_RESOLVE_HOST, nullptr},
                  {CURLE_PEER_FAILED_VERIFICATION,
                   "its certificate is not signed by tls.ca, has expired, or is for another host"},
                  {CURLE_SSL_CACERT_BADFILE, "tls.ca is not a readable PEM file"},
                  {CURLE_SSL_CERTPROBLEM,
                   "tls.cert and tls.key must be matching PEM files without a password"},
                  {CURLE_SSL_CONNECT_ERROR,
                   "the TLS handshake failed; check the port, tls.cert and tls.key"}};

    const char *text = nullptr;
    for (size_t i = 0; i < sizeof unsent / sizeof unsent[0]; i++) {
        if (unsent[i].result == result) {
            ask->answer.is_sent = false;
            text = unsent[i].text;
        }
    }

    /* With TLS 1.3, a server that refuses our certificate ends the connection only after the
     * handshake. That is suspected if it has never answered. */
    if (ask->is_tls && !probe->has_tls_answer &&
        (result == CURLE_RECV_ERROR || result == CURLE_SEND_ERROR)) {
        probe->dropping_until_ms = raft_clock_ms() + DROPPING_MS;
        text = dropped;
    }

    set_outcome(ask, text != nullptr ? text : curl_easy_strerror(result), false);
}

/* Handles a finished transfer: an HTTP request is over, or a TCP request has its connection. */
static void handle_transfer_end(struct raft_probe *probe, const CURLMsg *message)
{
    char *context = nullptr;
    curl_socket_t fd = CURL_SOCKET_BAD;
    curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &context);
    struct ask *ask = (void *)context;
    long *status = &ask->answer.text.status;
    CURLcode result = message->data.result;

    if (result != CURLE_OK) {
        note_failure(probe, ask, result);
    } else if (ask->request.method != nullptr) {
        probe->has_tls_answer |= ask->is_tls;
        curl_easy_getinfo(ask->easy, CURLINFO_RESPONSE_CODE, status);
        set_outcome(ask, ask->has_head ? nullptr : "the response headers are incomplete",
                    *status / 100 == 2);
    } else {
        curl_easy_getinfo(ask->easy, CURLINFO_ACTIVESOCKET, &fd);

        /* libcurl closes its own descriptor, so the stream gets a copy. */
        ask->stream = fcntl(fd, F_DUPFD_CLOEXEC, 0);
        set_events(probe, ask->stream, EPOLLIN | EPOLLOUT, 0);
    }
}

/* Adds all that has arrived to the answer. Returns the result of the last read(), with errno. */
static ssize_t read_stream(struct ask *ask)
{
    char chunk[CHUNK_BYTES];
    for (;;) {
        ssize_t got = read(ask->stream, chunk, sizeof chunk);
        if (got <= 0 || append_received(chunk, 1, (size_t)got, ask) == 0) {
            return got;
        }
    }
}

static void serve_command(struct raft_probe *probe, struct ask *ask)
{
    /* The end is checked before the output is read, so that the last bytes are not missed. */
    int code = 0;
    int signal = 0;
    bool has_ended = raft_program_has_ended(ask->program, &code, &signal);
    ssize_t got = read_stream(ask);

    if (has_ended) {
        set_outcome(ask, signal != 0 ? "the command was killed by a signal" : nullptr, code == 0);
        return;
    }

    /* The command still runs. If it has closed its output, that would always be readable. */
    set_events(probe, ask->stream, got == 0 ? 0 : EPOLLIN, 0);
}

/* Writes as much of the body as the socket takes. Returns whether it can take more later. */
static bool send_body(struct ask *ask, int fd)
{
    size_t bytes = ask->request.body.bytes;

    /* Avoids an empty send(): it would clear the error that read() must see. */
    if (ask->sent == bytes) {
        return false;
    }

    const void *rest = ask->body + ask->sent;
    ssize_t written = ask->request.is_session ? write(fd, rest, bytes - ask->sent)
                                              : send(fd, rest, bytes - ask->sent, MSG_NOSIGNAL);
    if (written < 0) {
        return errno == EAGAIN || errno == EINTR;
    }

    ask->sent += (size_t)written;
    return ask->sent < bytes;
}

/* Ends the request with this reason, followed by the program's last line on stderr. */
static void fail_session(struct ask *ask, const char *reason)
{
    const char *line = ask->session->error_line;
    char said[sizeof ask->session->error_line];
    raft_text_escape((struct raft_span){line, strlen(line)}, said, sizeof said);

    raft_text_format(ask->why, sizeof ask->why, "the client %s%s%s", reason,
                     line[0] != 0 ? ": " : "", said);
    set_outcome(ask, ask->why, false);
}

static void serve_session(struct raft_probe *probe, struct ask *ask)
{
    struct raft_probe_session *session = ask->session;
    set_events(probe, session->input, send_body(ask, session->input) ? EPOLLOUT : 0, 0);

    /* The end is checked before the output is read, so that the last bytes are not missed. */
    int code = 0;
    int signal = 0;
    bool has_ended = raft_program_has_ended(session->program, &code, &signal);
    set_events(probe, session->errors, raft_probe_session_read_errors(session) ? EPOLLIN : 0, 0);
    set_events(probe, session->output, read_stream(ask) != 0 ? EPOLLIN : 0, 0);
    if (ask->is_over) {
        return;
    }

    struct raft_span *text = &ask->answer.text.bytes;
    const char *end = memchr(text->data, '\n', text->bytes);
    if (end == nullptr) {
        if (has_ended) {
            fail_session(ask, signal != 0 ? "was killed by a signal" : "has exited");
        }
    } else if (end + 1 != ask->received + text->bytes) {
        fail_session(ask, "printed more than one line for a request");
    } else if (ask->sent < ask->request.body.bytes) {
        fail_session(ask, "responded before it had read the request");
    } else {
        text->bytes--;
        set_outcome(ask, nullptr, true);
    }
}

static void serve_connection(struct raft_probe *probe, struct ask *ask)
{
    set_events(probe, ask->stream, send_body(ask, ask->stream) ? EPOLLIN | EPOLLOUT : EPOLLIN, 0);

    size_t before = ask->answer.text.bytes.bytes;
    ssize_t got = read_stream(ask);
    int error = got < 0 ? errno : 0;
    size_t received = ask->answer.text.bytes.bytes;

    ask->answer.text.has_hit_limit = false;
    if (received > before && raft_probe_meets_until(ask->request.until, &ask->answer.text)) {
        set_outcome(ask, nullptr, true);
        return;
    }

    /* Without `until`, the answer ends with the connection. */
    if (got == 0 && ask->request.until == nullptr && received > 0) {
        set_outcome(ask, nullptr, true);
        return;
    }

    if (got == 0) {
        set_outcome(ask, "the server closed the connection", false);
    } else if (error != 0 && error != EAGAIN) {
        set_outcome(ask, strerror(error), false);
    }
}

/* Gives a remote call all that has arrived. */
static void receive_rpc(struct ask *ask)
{
    char chunk[CHUNK_BYTES];
    ssize_t got = 0;
    while ((got = read(ask->stream, chunk, sizeof chunk)) > 0) {
        const struct raft_span bytes = {chunk, (size_t)got};
        if (raft_probe_rpc_receive(&ask->request.rpc, bytes, &ask->answer)) {
            ask->is_over = true;
            return;
        }
    }

    if (got == 0) {
        set_outcome(ask, "the server closed the connection", false);
    } else if (errno != EAGAIN) {
        set_outcome(ask, strerror(errno), false);
    }
}

static void serve_rpc(struct raft_probe *probe, struct ask *ask)
{
    struct raft_probe_rpc *call = &ask->request.rpc;
    receive_rpc(ask);

    /* After an error of send(), the next read() ends the call. */
    struct raft_span output = raft_probe_rpc_output(call);
    if (!ask->is_over && output.bytes > 0) {
        ssize_t written = send(ask->stream, output.data, output.bytes, MSG_NOSIGNAL);
        raft_probe_rpc_note_sent(call, written > 0 ? (size_t)written : 0);
    }

    bool has_more = raft_probe_rpc_output(call).bytes > 0;
    set_events(probe, ask->stream, has_more ? EPOLLIN | EPOLLOUT : EPOLLIN, 0);
}

static void serve_stream(struct raft_probe *probe, struct ask *ask)
{
    if (ask->program != nullptr) {
        serve_command(probe, ask);
    } else if (ask->session != nullptr) {
        serve_session(probe, ask);
    } else if (raft_probe_rpc_is_open(&ask->request.rpc)) {
        serve_rpc(probe, ask);
    } else {
        serve_connection(probe, ask);
    }
}

static void unwatch_session(const struct raft_probe *probe, struct ask *ask)
{
    const struct raft_probe_session *session = ask->session;
    set_events(probe, raft_program_fd(session->program), 0, 0);
    set_events(probe, session->input, 0, 0);
    set_events(probe, session->output, 0, 0);
    set_events(probe, session->errors, 0, 0);
    ask->stream = -1; /* The session owns it. */
}

static void deliver_and_free(struct raft_probe *probe, struct ask *ask)
{
    if (ask->session != nullptr) {
        unwatch_session(probe, ask);
    }

    if (ask->easy != nullptr) {
        (void)curl_multi_remove_handle(probe->multi, ask->easy); /* It is freed anyway. */
        curl_easy_cleanup(ask->easy);
    }

    if (ask->program != nullptr) {
        set_events(probe, raft_program_fd(ask->program), 0, 0);
    }
    set_events(probe, ask->stream, 0, 0);
    raft_file_close(&ask->stream);
    raft_program_end(&ask->program);

    /* The callback may set `failure` (ask.h), so that is read after it. */
    ask->request.done(ask->request.context, &ask->answer);
    if (ask->answer.failure != nullptr) {
        probe->failed_ms = raft_clock_ms();
    }

    /* A line that no rule knows may be a greeting or a warning. The real response could then still
     * come, as after a timeout, and would be taken for that of the next request. */
    if (ask->session != nullptr && ask->answer.failure == nullptr && ask->answer.text.has_matched) {
        raft_probe_session_release(&probe->idle_sessions, &ask->session);
    }
    raft_probe_session_end(&ask->session);

    raft_json_free(&ask->answer.text.json);
    raft_probe_rpc_close(&ask->request.rpc);
    curl_slist_free_all(ask->headers);
    free(ask->body);
    free(ask->received);
    free(ask);
}

static void run_transfers(struct raft_probe *probe, const struct epoll_event *events, int count)
{
    int left = 0;
    for (int i = 0; i < count; i++) {
        if ((events[i].data.u64 & OF_CURL) != 0) {
            curl_multi_socket_action(probe->multi, (int)(uint32_t)events[i].data.u64, 0, &left);
        }
    }

    curl_multi_socket_action(probe->multi, CURL_SOCKET_TIMEOUT, 0, &left);
    for (CURLMsg *done = nullptr; (done = curl_multi_info_read(probe->multi, &left)) != nullptr;) {
        handle_transfer_end(probe, done);
    }
}

static void time_out(struct ask *ask)
{
    raft_text_format(ask->why, sizeof ask->why, "no response within %.3g s",
                     ask->request.timeout_ms / 1000.0);
    if (ask->session != nullptr && !ask->session->has_answered) {
        raft_text_append(ask->why, sizeof ask->why, "; check that the client flushes each line");
    }
    set_outcome(ask, ask->why, false);
}

void raft_probe_poll(struct raft_probe *probe, bool is_frozen)
{
    struct epoll_event events[EVENTS];
    long curl_ms = -1;
    int count = epoll_wait(probe->epoll, events, EVENTS, 0);
    if (count == 0 && !is_frozen && raft_clock_ms() < probe->wake_ms) {
        return;
    }

    /* If this process wakes late, it extends the timeouts: the server may have been paused too. */
    uint64_t woken_ms = raft_clock_ms();
    uint64_t late_ms = woken_ms > probe->wake_ms ? woken_ms - probe->wake_ms : 0;

    probe->wake_ms = UINT64_MAX;
    (void)timerfd_settime(probe->timer, 0, &(struct itimerspec){0}, nullptr); /* Clears it. */
    run_transfers(probe, events, count);

    for (struct ask **link = &probe->asks; *link != nullptr;) {
        struct ask *ask = *link;
        uint64_t now = raft_clock_ms();
        if (ask->stream >= 0 && !ask->is_over) {
            serve_stream(probe, ask);
        }

        ask->deadline_ms = is_frozen ? now + ask->request.timeout_ms : ask->deadline_ms + late_ms;
        if (now >= ask->deadline_ms && !ask->is_over) {
            time_out(ask);
        }

        if (ask->is_over) {
            *link = ask->next;
            deliver_and_free(probe, ask);
        } else {
            raft_probe_wake(probe, (uint32_t)(ask->deadline_ms - now));
            link = &ask->next;
        }
    }

    if (curl_multi_timeout(probe->multi, &curl_ms) == CURLM_OK && curl_ms >= 0) {
        raft_probe_wake(probe, (uint32_t)curl_ms);
    }
}

void raft_probe_close(struct raft_probe **probe)
{
    struct raft_probe *old = *probe;
    if (old == nullptr) {
        return;
    }

    /* The timer is closed first. raft_probe_ask() then refuses new requests of the callbacks. */
    raft_file_close(&old->timer);
    while (old->asks != nullptr) {
        struct ask *ask = old->asks;
        old->asks = ask->next;
        set_outcome(ask, "the node is shutting down", false);
        deliver_and_free(old, ask);
    }

    while (old->idle_sessions != nullptr) {
        raft_probe_session_end(&old->idle_sessions);
    }

    curl_multi_cleanup(old->multi);
    curl_global_cleanup();
    raft_file_close(&old->epoll);
    free(old);
    *probe = nullptr;
}
