/* SPDX-License-Identifier: MIT
 *
 * The commands that keys stand for, as texts.
 */
#ifndef RAFTCTL_TOP_REQUESTS_H
#define RAFTCTL_TOP_REQUESTS_H

#include "top/input.h"

/* Writes the key's command, with its nodes for %n and the selected message for %m. */
void top_request_expand(const struct top_model *model, const struct top_key *key, char *text,
                        size_t bytes);

/* Requests a command, with the targets for %n and the selected message for %m. */
void top_request_command(const struct top_model *model, const char *command,
                         struct top_request *request);

/* Makes the request of a key whose action is not in input.c. */
void top_request_key(struct top_model *model, const struct top_key *key,
                     struct top_request *request);

/* Returns "resume", "rejoin" or "thaw" if the key would end its fault at present; else nullptr. */
const char *top_request_reversal(const struct top_model *model, const struct top_key *key);

/* Writes a command that breaks at messages like this one. */
void top_request_break(const struct top_held *held, char *text, size_t bytes);

/* Shows a refusal like the result of a command. */
void top_request_refuse(struct top_model *model, const char *what, const char *why);

#endif
