/* SPDX-License-Identifier: MIT
 *
 * Lets the reader of HTTP requests (http/http_reader.h) read responses. A response differs from a
 * request only in its first line, so the reader gets a request line in its place. Its `target` is
 * then a slash and the status, such as "/200".
 */
#ifndef RAFT_TRAFFIC_HTTP1_H
#define RAFT_TRAFFIC_HTTP1_H

#include "base/span.h"
#include "http/http_reader.h"

/* Takes the first line of a response, with its line end. False: it is no status line. */
bool raft_traffic_take_status_line(struct raft_http_reader *http, struct raft_span line);

/* For a response that the reader has found WHOLE: returns whether a body follows, which ends with
 * the connection. */
bool raft_traffic_is_open_ended(const struct raft_http_reader *http);

#endif
