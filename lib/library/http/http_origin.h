/* SPDX-License-Identifier: MIT
 *
 * Checks of where a request comes from. They keep out programs without the token, and web pages
 * that use a browser to reach a local node (cross-site requests, DNS rebinding).
 */
#ifndef RAFT_HTTP_HTTP_ORIGIN_H
#define RAFT_HTTP_HTTP_ORIGIN_H

#include "http/http_reader.h"

/* Checks "Authorization: Bearer TOKEN". The time it takes does not reveal where tokens differ. */
bool raft_http_has_token(const struct raft_http_reader *reader, const char *token);

/* Did a page of another site make a browser send this? */
bool raft_http_is_from_page(const struct raft_http_reader *reader);

/* Returns whether no public web site can have this Host: it is a numeric address, has no dot, or
 * has an ending that is reserved for local networks. nullptr counts too: browsers always send one.
 */
bool raft_http_is_local_name(const char *host);

#endif
