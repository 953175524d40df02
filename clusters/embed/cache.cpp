// SPDX-License-Identifier: MIT
//
// A cache that several processes share, inside a program with a loop of its own (libevent).
//
//     cache ID DIRECTORY PORT MEMBERS
//
// It serves lines over TCP on this port, on any node: set KEY VALUE, get KEY, del KEY.
// All nodes need the same file `key` in their working directory:
//
//     (set -C; umask 077; head -c 32 /dev/urandom > key)
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <map>
#include <sstream>
#include <string>

#include <arpa/inet.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/listener.h>

#include <raftctl_node.h>

using Cache = std::map<std::string, std::string>; // only the node's thread uses it

static void write(raftctl_output *to, const std::string &text)
{
    raftctl_write(to, text.data(), text.size());
}

// A stream hides an exception, such as bad_alloc, unless it is asked to pass it on.
static std::istringstream read(const void *data, size_t bytes)
{
    std::istringstream stream(std::string(static_cast<const char *>(data), bytes));
    stream.exceptions(std::ios::badbit);
    return stream;
}

// The callbacks are noexcept, so an exception that they do not catch ends the process. If apply
// caught one and returned, the node would take half a change for the state.
static void query(void *context, const void *question, size_t bytes, raftctl_output *answer) noexcept
{
    auto &cache = *static_cast<Cache *>(context);
    std::string verb, key;
    read(question, bytes) >> verb >> key;
    auto found = cache.find(key);
    write(answer, found == cache.end() ? "no" : "ok " + found->second);
}

// A bad command is in the log of each node, so it must not end them. It gets an error as its result.
static void apply(void *context, uint64_t, const void *command, size_t bytes,
                  raftctl_output *result) noexcept
{
    auto &cache = *static_cast<Cache *>(context);
    std::istringstream words = read(command, bytes);
    std::string verb, key, value;
    std::getline(words >> verb >> key >> std::ws, value);
    if (verb == "set" && !value.empty())
        cache[key] = value;
    else if (verb == "del" && !key.empty())
        cache.erase(key);
    else
        return write(result, "error the commands are set KEY VALUE, get KEY and del KEY");
    write(result, "ok");
}

static void snapshot(void *context, raftctl_output *image) noexcept
try {
    for (auto &[key, value] : *static_cast<Cache *>(context))
        write(image, key + ' ' + value + '\n');
} catch (const std::exception &error) {
    raftctl_fail_snapshot(image, error.what()); // The node keeps its log, and tries again later.
}

static int restore(void *context, const void *image, size_t bytes) noexcept
try {
    std::istringstream lines = read(image, bytes);
    std::string key, value;
    Cache cache;
    while (lines >> key) {
        if (lines.get() != ' ' || !std::getline(lines, value) || lines.eof())
            return 1; // The node says that the snapshot is malformed, and keeps its log.
        cache[key] = value;
    }
    static_cast<Cache *>(context)->swap(cache);
    return 0;
} catch (const std::exception &error) {
    std::fprintf(stderr, "cache: cannot restore: %s\n", error.what());
    return 1; // The state is unchanged, and the node keeps the snapshot.
}

struct Client {
    bufferevent *stream;
    int open = 0; // requests
};

static void leave(Client *client)
{
    if (client->stream != nullptr)
        bufferevent_free(client->stream);
    client->stream = nullptr;
    if (client->open == 0)
        delete client;
}

static raftctl_node *node;

// On the program's loop, because raftctl_dispatch calls it.
static void done(void *context, raftctl_error error, const void *result, size_t bytes)
{
    auto client = static_cast<Client *>(context);
    client->open--;
    if (client->stream == nullptr)
        return leave(client);
    evbuffer *out = bufferevent_get_output(client->stream);
    if (error != RAFTCTL_OK)
        evbuffer_add_printf(out, "error %s\n", raftctl_error_text(error));
    else
        evbuffer_add(out, result, bytes), evbuffer_add(out, "\n", 1);
}

static void on_read(bufferevent *stream, void *context)
{
    size_t bytes;
    while (char *line = evbuffer_readln(bufferevent_get_input(stream), &bytes, EVBUFFER_EOL_LF)) {
        auto send = std::string(line, bytes).rfind("get ", 0) == 0 ? raftctl_query : raftctl_submit;
        auto client = static_cast<Client *>(context);
        client->open++;
        if (auto error = bytes < 5 ? RAFTCTL_INVALID : send(node, line, bytes, done, client))
            done(client, error, nullptr, 0);
        free(line);
    }
}

int main(int argc, char **argv)
{
    char why[256];
    if (argc != 5)
        return 2;
    Cache cache;
    raftctl_config config = {};
    config.size = sizeof config, config.cluster = "cache", config.id = uint32_t(std::atoi(argv[1]));
    config.directory = argv[2], config.members = argv[4], config.context = &cache;
    config.key_file = "key";
    config.apply = apply, config.query = query, config.snapshot = snapshot, config.restore = restore;
    node = raftctl_open(&config, why, sizeof why);
    if (node == nullptr)
        return std::fprintf(stderr, "cache: %s\n", why), 1;

    event_base *loop = event_base_new();
    auto dispatch = [](int, short, void *) { raftctl_dispatch(node); };
    auto end = [](int, short, void *base) { event_base_loopbreak(static_cast<event_base *>(base)); };
    auto accept = [](evconnlistener *listener, int fd, sockaddr *, int, void *) {
        auto client = new Client{
            bufferevent_socket_new(evconnlistener_get_base(listener), fd, BEV_OPT_CLOSE_ON_FREE)};
        auto gone = [](bufferevent *, short, void *context) { leave(static_cast<Client *>(context)); };
        bufferevent_setcb(client->stream, on_read, nullptr, gone, client);
        bufferevent_enable(client->stream, EV_READ | EV_WRITE);
    };
    sockaddr_in address = {};
    address.sin_family = AF_INET, address.sin_port = htons(uint16_t(std::atoi(argv[3])));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    event *results = event_new(loop, raftctl_fd(node), EV_READ | EV_PERSIST, dispatch, nullptr);
    event *signal = evsignal_new(loop, SIGTERM, end, loop);
    evconnlistener *listener =
        evconnlistener_new_bind(loop, accept, nullptr, LEV_OPT_REUSEABLE | LEV_OPT_CLOSE_ON_FREE, 64,
                                reinterpret_cast<sockaddr *>(&address), sizeof address);
    event_add(results, nullptr), event_add(signal, nullptr);
    event_base_dispatch(loop);
    raftctl_close(node); // the last results come here
    evconnlistener_free(listener);
    event_free(results), event_free(signal), event_base_free(loop);
}
