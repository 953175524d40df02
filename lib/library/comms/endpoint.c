/* SPDX-License-Identifier: MIT */
/* Parses, compares and prints endpoints. "parse" makes a socket address of an endpoint, and "write"
 * does the reverse. "read" makes an endpoint of a text, and "text" does the reverse. */
#include "comms/endpoint.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"

enum raft_error raft_endpoint_parse(const struct raft_endpoint *endpoint,
                                    union raft_socket_address *address)
{
    memset(address, 0, sizeof *address);
    if (memchr(endpoint->host, '\0', sizeof endpoint->host) == nullptr) {
        return RAFT_INVALID;
    }

    if (inet_pton(AF_INET, endpoint->host, &address->v4.sin_addr) == 1) {
        address->v4.sin_family = AF_INET;
        address->v4.sin_port = htons(endpoint->port);
        return RAFT_OK;
    }

    if (inet_pton(AF_INET6, endpoint->host, &address->v6.sin6_addr) == 1) {
        address->v6.sin6_family = AF_INET6;
        address->v6.sin6_port = htons(endpoint->port);
        return RAFT_OK;
    }

    return RAFT_INVALID;
}

void raft_endpoint_write(const union raft_socket_address *address, struct raft_endpoint *endpoint)
{
    bool is_v6 = address->any.sa_family == AF_INET6;
    const void *host = is_v6 ? (const void *)&address->v6.sin6_addr : &address->v4.sin_addr;
    endpoint->port = ntohs(is_v6 ? address->v6.sin6_port : address->v4.sin_port);
    if (inet_ntop(address->any.sa_family, host, endpoint->host, sizeof endpoint->host) == nullptr) {
        endpoint->host[0] = '\0'; /* another family */
    }
}

socklen_t raft_endpoint_bytes(const union raft_socket_address *address)
{
    if (address->any.sa_family == AF_INET) {
        return sizeof address->v4;
    }
    return address->any.sa_family == AF_INET6 ? sizeof address->v6 : 0;
}

bool raft_endpoint_equals(const union raft_socket_address *a, const union raft_socket_address *b)
{
    return raft_endpoint_has_host(a, b) &&
           (a->any.sa_family == AF_INET ? a->v4.sin_port == b->v4.sin_port
                                        : a->v6.sin6_port == b->v6.sin6_port);
}

bool raft_endpoint_has_host(const union raft_socket_address *a, const union raft_socket_address *b)
{
    if (a->any.sa_family != b->any.sa_family) {
        return false;
    }

    if (a->any.sa_family == AF_INET) {
        return a->v4.sin_addr.s_addr == b->v4.sin_addr.s_addr;
    }

    return a->any.sa_family == AF_INET6 &&
           memcmp(&a->v6.sin6_addr, &b->v6.sin6_addr, sizeof a->v6.sin6_addr) == 0;
}

bool raft_endpoint_is_same(const struct raft_endpoint *a, const struct raft_endpoint *b)
{
    union raft_socket_address first;
    union raft_socket_address second;
    if (raft_endpoint_is_name(a->host) && raft_endpoint_is_name(b->host)) {
        return a->port == b->port && strcasecmp(a->host, b->host) == 0;
    }

    return raft_endpoint_parse(a, &first) == RAFT_OK &&
           raft_endpoint_parse(b, &second) == RAFT_OK && raft_endpoint_equals(&first, &second);
}

bool raft_endpoint_is_loopback(const union raft_socket_address *address)
{
    if (address->any.sa_family == AF_INET) {
        return ntohl(address->v4.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
    }
    return address->any.sa_family == AF_INET6 && IN6_IS_ADDR_LOOPBACK(&address->v6.sin6_addr);
}

void raft_endpoint_text(const struct raft_endpoint *endpoint, char *text, size_t bytes)
{
    bool is_v6 =
        memchr(endpoint->host, ':', strnlen(endpoint->host, sizeof endpoint->host)) != nullptr;
    snprintf(text, bytes, is_v6 ? "[%.*s]:%u" : "%.*s:%u", (int)sizeof endpoint->host,
             endpoint->host, endpoint->port);
}

/* Reads a port from 1 to 65535; returns 0 if it is malformed. */
static uint16_t read_port(const char *text)
{
    uint64_t port = 0;
    return text[0] != '0' && raft_text_number(text, &port) && port <= UINT16_MAX ? (uint16_t)port
                                                                                 : 0;
}

bool raft_endpoint_is_name(const char *text)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    static const char others[] = "0123456789-_.";

    size_t bytes = strlen(text);
    size_t end = bytes > 0 && text[bytes - 1] == '.' ? bytes - 1 : bytes; /* "db1.example.org." */
    size_t label = end; /* becomes the start of the part after the last dot */

    for (size_t i = 0; i < bytes; i++) {
        if (strchr(letters, text[i]) == nullptr && strchr(others, text[i]) == nullptr) {
            return false;
        }
    }

    while (label > 0 && text[label - 1] != '.') {
        label--;
    }

    /* The letter in the last label tells a name from a numeric address, also from a mistyped one
     * such as "10.0.0.256". */
    bool last_label_has_letter = label + strcspn(text + label, letters) < end;
    bool fits = bytes < sizeof((struct raft_endpoint *)0)->host;
    return end > 0 && fits && text[0] != '-' && text[0] != '.' && strstr(text, "..") == nullptr &&
           last_label_has_letter;
}

enum raft_error raft_endpoint_read_name(const char *text, struct raft_endpoint *endpoint)
{
    struct raft_endpoint parsed = {.id = endpoint->id};
    const char *colon = strrchr(text, ':');
    if (raft_endpoint_read(text, endpoint) == RAFT_OK) {
        return RAFT_OK;
    }

    bool looks_like_v6 = text[0] == '[' || strchr(text, ':') != colon;
    if (colon == nullptr || looks_like_v6) {
        return RAFT_INVALID;
    }

    if ((size_t)(colon - text) >= sizeof parsed.host) {
        return RAFT_TOO_LARGE;
    }

    memcpy(parsed.host, text, (size_t)(colon - text));
    parsed.port = read_port(colon + 1);
    if (parsed.port == 0 || !raft_endpoint_is_name(parsed.host)) {
        return RAFT_INVALID;
    }

    *endpoint = parsed;
    return RAFT_OK;
}

enum raft_error raft_endpoint_read(const char *text, struct raft_endpoint *endpoint)
{
    struct raft_endpoint parsed = {.id = endpoint->id};
    union raft_socket_address address;

    /* The text is "127.0.0.1:9101" or "[::1]:9101". */
    bool is_bracketed = text[0] == '[';
    const char *host = is_bracketed ? text + 1 : text;
    const char *end = is_bracketed ? strchr(host, ']') : strrchr(host, ':');
    const char *colon = is_bracketed && end != nullptr ? end + 1 : end;
    if (end == nullptr || *colon != ':' || (size_t)(end - host) >= sizeof parsed.host) {
        return RAFT_INVALID;
    }

    memcpy(parsed.host, host, (size_t)(end - host));
    if (strcmp(parsed.host, "localhost") == 0) {
        snprintf(parsed.host, sizeof parsed.host, "127.0.0.1");
    }

    parsed.port = read_port(colon + 1);
    /* IPv6 addresses need brackets, IPv4 addresses must have none. */
    bool is_v6 = strchr(parsed.host, ':') != nullptr;
    if (parsed.port == 0 || is_v6 != is_bracketed ||
        raft_endpoint_parse(&parsed, &address) != RAFT_OK) {
        return RAFT_INVALID;
    }

    *endpoint = parsed;
    return RAFT_OK;
}
