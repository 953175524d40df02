/* SPDX-License-Identifier: MIT */
/* Checks the token, the Origin and the Host of a request. */
#include "http/http_origin.h"

#include <string.h>
#include <strings.h>

#include "comms/endpoint.h"

bool raft_http_has_token(const struct raft_http_reader *reader, const char *token)
{
    static const char scheme[] = "Bearer ";
    const char *sent = raft_http_find_header(reader, "Authorization", nullptr);
    if (sent == nullptr || strncasecmp(sent, scheme, sizeof scheme - 1) != 0) {
        return false;
    }

    sent += sizeof scheme - 1;
    sent += strspn(sent, " "); /* RFC 9110, 11.4: one or more blanks follow the scheme. */
    token += strspn(token, " ");

    size_t bytes = strlen(token);
    if (strlen(sent) != bytes) {
        return false;
    }

    unsigned different = 0; /* Compares all bytes, so that the time does not show which differs. */
    for (size_t i = 0; i < bytes; i++) {
        different |= (unsigned)(sent[i] ^ token[i]);
    }
    return different == 0;
}

bool raft_http_is_from_page(const struct raft_http_reader *reader)
{
    static const char scheme[] = "http://";

    /* The value "none" means that the user made the request, for example by typing the address. */
    const char *site = raft_http_find_header(reader, "Sec-Fetch-Site", nullptr);
    if (site != nullptr && strcasecmp(site, "none") != 0 && strcasecmp(site, "same-origin") != 0) {
        return true;
    }

    /* A browser that does not send Sec-Fetch-Site may still send Origin. */
    const char *origin = raft_http_find_header(reader, "Origin", nullptr);
    const char *host = reader->host;
    bool is_own_origin = origin != nullptr && host != nullptr &&
                         strncasecmp(origin, scheme, sizeof scheme - 1) == 0 &&
                         strcasecmp(origin + sizeof scheme - 1, host) == 0;
    return origin != nullptr && !is_own_origin;
}

bool raft_http_is_local_name(const char *host)
{
    static const char *const endings[] = {".localhost", ".localdomain", ".local", ".internal"};
    if (host == nullptr) {
        return true;
    }

    bool is_bracketed = host[0] == '[';
    const char *name = is_bracketed ? host + 1 : host;
    size_t bytes = strcspn(name, is_bracketed ? "]" : ":");

    struct raft_endpoint endpoint = {.port = 0};
    union raft_socket_address address;
    if (bytes < sizeof endpoint.host) {
        memcpy(endpoint.host, name, bytes);
        if (raft_endpoint_parse(&endpoint, &address) == RAFT_OK) {
            /* DNS cannot redirect a numeric address. But 0.0.0.0, :: and ::ffff:a.b.c.d can reach
             * the loopback, although browsers do not treat them as local. */
            return address.any.sa_family == AF_INET
                       ? address.v4.sin_addr.s_addr != htonl(INADDR_ANY)
                       : !IN6_IS_ADDR_UNSPECIFIED(&address.v6.sin6_addr) &&
                             !IN6_IS_ADDR_V4MAPPED(&address.v6.sin6_addr);
        }
    }

    if (bytes > 0 && name[bytes - 1] == '.') {
        bytes--; /* the dot of the root domain */
    }

    bool is_local = memchr(name, '.', bytes) == nullptr; /* No web site has a name without a dot. */
    for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
        size_t ending = strlen(endings[i]);
        is_local |= bytes > ending && strncasecmp(name + bytes - ending, endings[i], ending) == 0;
    }
    return is_local;
}
