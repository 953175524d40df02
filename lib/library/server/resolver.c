/* SPDX-License-Identifier: MIT */
/* Runs getaddrinfo() on one thread for each lookup, and chooses among the addresses of a name. */
#include "server/resolver.h"

#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/lock.h"
#include "comms/endpoint.h"
#include "comms/family.h"

/* A node can have two names, see discovery.h. */
enum { LOOKUPS_MAX = 2 * RAFT_NODES_MAX };

enum { DUMMY_PORT = 9 }; /* for a connect() that sends nothing */

enum state { FREE, RUNNING, ANSWERED };

struct lookup {
    struct raft_resolver *resolver;
    enum state state;
    bool wants_all;
    struct raft_resolved answer; /* while RUNNING, others read only its name */
};

/* The owner and the threads share it; the last one frees it. */
struct raft_resolver {
    pthread_mutex_t lock;
    int family;
    int answered;   /* an eventfd */
    bool is_closed; /* the owner has called raft_resolver_free() */
    struct lookup lookups[LOOKUPS_MAX];
};

/* Returns whether a UDP socket can send to the address (to_send), or can be bound to it. */
static bool try_address(union raft_socket_address address, bool to_send)
{
    int fd = socket(address.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return false;
    }

    in_port_t *port =
        address.any.sa_family == AF_INET6 ? &address.v6.sin6_port : &address.v4.sin_port;
    *port = htons(to_send ? DUMMY_PORT : 0);
    bool is_usable = to_send ? connect(fd, &address.any, raft_endpoint_bytes(&address)) == 0
                             : raft_family_bind(fd, &address);

    (void)close(fd); /* nothing was written */
    return is_usable;
}

/* Adds the addresses of one family that have a route. Sets *first, if it is unset, to the first
 * address with or without a route. Returns the result of getaddrinfo(). */
static int add_addresses(int family, struct raft_resolved *answer, union raft_socket_address *first)
{
    const struct addrinfo hints = {.ai_family = family, .ai_socktype = SOCK_DGRAM};
    struct addrinfo *list = nullptr;
    int code = getaddrinfo(answer->name, nullptr, &hints, &list);
    if (code != 0) {
        return code;
    }

    for (const struct addrinfo *at = list; at != nullptr; at = at->ai_next) {
        union raft_socket_address address = {.any.sa_family = AF_UNSPEC};
        ASSERT(at->ai_addrlen <= sizeof address);
        memcpy(&address, at->ai_addr, at->ai_addrlen);

        if (first->any.sa_family == AF_UNSPEC) {
            *first = address;
        }
        if (answer->count < RAFT_RESOLVED_MAX && try_address(address, true)) {
            answer->addresses[answer->count++] = address;
        }
    }

    freeaddrinfo(list);
    return 0;
}

/* With AF_UNSPEC it asks for IPv6 addresses only if wants_all, or if no IPv4 address has a route.
 * If no address has a route, the answer is the first one that was found. */
static void resolve(int family, bool wants_all, struct raft_resolved *answer)
{
    union raft_socket_address first = {.any.sa_family = AF_UNSPEC};
    int code = add_addresses(family == AF_UNSPEC ? AF_INET : family, answer, &first);
    answer->is_complete = family != AF_UNSPEC || wants_all || answer->count == 0;

    if (family == AF_UNSPEC && answer->is_complete) {
        (void)add_addresses(AF_INET6, answer, &first); /* The first error is reported. */
    }

    if (answer->count == 0 && first.any.sa_family != AF_UNSPEC) {
        answer->addresses[answer->count++] = first;
    }

    if (answer->count == 0) {
        (void)snprintf(answer->why, sizeof answer->why, "%s", gai_strerror(code));
    }
}

static struct lookup *find_lookup(struct raft_resolver *resolver, enum state state)
{
    for (uint32_t i = 0; i < LOOKUPS_MAX; i++) {
        if (resolver->lookups[i].state == state) {
            return &resolver->lookups[i];
        }
    }
    return nullptr;
}

/* Unlocks the resolver, and frees it if it is closed and no lookup is running. */
static void unlock_and_release(struct raft_resolver *resolver)
{
    bool is_last = resolver->is_closed && find_lookup(resolver, RUNNING) == nullptr;
    raft_unlock(&resolver->lock);

    if (is_last) {
        (void)close(resolver->answered); /* nothing was written */
        int failed = pthread_mutex_destroy(&resolver->lock);
        ASSERT(failed == 0);
        free(resolver);
    }
}

static void *run_thread(void *context)
{
    struct lookup *lookup = context;
    struct raft_resolver *resolver = lookup->resolver;
    const uint64_t one = 1;
    resolve(resolver->family, lookup->wants_all, &lookup->answer);

    raft_lock(&resolver->lock);
    lookup->state = ANSWERED;
    ssize_t written = write(resolver->answered, &one, sizeof one);
    ASSERT(written == (ssize_t)sizeof one);
    unlock_and_release(resolver);
    return nullptr;
}

/* Returns false if the system gives no thread; a later raft_resolver_ask() tries again. */
static bool start_thread(struct lookup *lookup)
{
    pthread_t thread;
    bool is_running = raft_start_thread(&thread, run_thread, lookup) == 0;
    int failed = is_running ? pthread_detach(thread) : 0;
    ASSERT(failed == 0);
    return is_running;
}

struct raft_resolver *raft_resolver_create(int family)
{
    struct raft_resolver *resolver = raft_calloc(1, sizeof *resolver);
    resolver->family = family;
    resolver->answered = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    int failed = pthread_mutex_init(&resolver->lock, nullptr);
    ASSERT(failed == 0 && resolver->answered >= 0);
    return resolver;
}

int raft_resolver_fd(const struct raft_resolver *resolver)
{
    return resolver->answered;
}

void raft_resolver_ask(struct raft_resolver *resolver, const char *name, bool wants_all)
{
    raft_lock(&resolver->lock);
    struct lookup *lookup = find_lookup(resolver, FREE);
    for (uint32_t i = 0; lookup != nullptr && i < LOOKUPS_MAX; i++) {
        const struct lookup *other = &resolver->lookups[i];
        if (other->state != FREE && strcmp(other->answer.name, name) == 0) {
            lookup = nullptr; /* This name has a lookup already. */
        }
    }

    if (lookup != nullptr) {
        *lookup = (struct lookup){.resolver = resolver, .wants_all = wants_all};
        (void)snprintf(lookup->answer.name, sizeof lookup->answer.name, "%s", name);
        lookup->state = start_thread(lookup) ? RUNNING : FREE;
    }
    raft_unlock(&resolver->lock);
}

bool raft_resolver_take(struct raft_resolver *resolver, struct raft_resolved *answer)
{
    uint64_t count;
    raft_lock(&resolver->lock);
    struct lookup *lookup = find_lookup(resolver, ANSWERED);
    if (lookup == nullptr) {
        (void)!read(resolver->answered, &count, sizeof count); /* Resets the eventfd. */
    } else {
        *answer = lookup->answer;
        lookup->state = FREE;
    }
    raft_unlock(&resolver->lock);
    return lookup != nullptr;
}

void raft_resolver_free(struct raft_resolver **resolver)
{
    struct raft_resolver *old = *resolver;
    *resolver = nullptr;
    if (old != nullptr) {
        raft_lock(&old->lock);
        old->is_closed = true;
        unlock_and_release(old);
    }
}

bool raft_resolver_is_local(const union raft_socket_address *address)
{
    return try_address(*address, false);
}

const union raft_socket_address *raft_resolver_own(const struct raft_resolved *answer, int family)
{
    const union raft_socket_address *own = nullptr;
    uint32_t count = 0;
    for (uint32_t i = 0; i < answer->count; i++) {
        const union raft_socket_address *address = &answer->addresses[i];

        /* An address that repeats the previous local one is not counted again. */
        if (address->any.sa_family == family && raft_resolver_is_local(address) &&
            (own == nullptr || !raft_endpoint_has_host(own, address))) {
            own = address;
            count++;
        }
    }

    return count == 1 ? own : nullptr;
}

void raft_resolver_prepare_bind(struct raft_endpoint *endpoint)
{
    union raft_socket_address address;
    if (raft_endpoint_parse(endpoint, &address) == RAFT_OK ||
        !raft_endpoint_is_name(endpoint->host)) {
        return; /* It is numeric already, or invalid: then bind() reports the error. */
    }

    const union raft_socket_address any_ipv6 = {.v6.sin6_family = AF_INET6};
    const char *host = "127.0.0.1";
    if (strcmp(endpoint->host, "localhost") != 0) {
        host = raft_resolver_is_local(&any_ipv6) ? "::" : "0.0.0.0";
    }

    (void)snprintf(endpoint->host, sizeof endpoint->host, "%s", host);
}

static bool was_tried(const struct raft_tried *tried, const union raft_socket_address *address)
{
    for (uint32_t i = 0; i < tried->count; i++) {
        if (raft_endpoint_has_host(&tried->addresses[i], address)) {
            return true;
        }
    }
    return false;
}

void raft_resolver_add_tried(struct raft_tried *tried, const struct raft_endpoint *endpoint)
{
    union raft_socket_address address;
    if (tried->count < RAFT_RESOLVED_MAX && raft_endpoint_parse(endpoint, &address) == RAFT_OK &&
        !was_tried(tried, &address)) {
        tried->addresses[tried->count++] = address;
    }
}

bool raft_resolver_skip_tried(const struct raft_tried *tried, const struct raft_resolved *answer,
                              uint32_t *attempt)
{
    for (uint32_t i = 0; tried->count < RAFT_RESOLVED_MAX && i < answer->count; i++) {
        if (!was_tried(tried, &answer->addresses[(*attempt + i) % answer->count])) {
            *attempt += i;
            return true;
        }
    }

    return false;
}
