/* SPDX-License-Identifier: MIT */
/* Recognises a NATS request by the commands SUB and PUB. */
#include "spec/recipe_nats.h"

#include <string.h>

#include "base/text.h"

enum raft_error raft_recipe_check_nats(const struct raft_recipe_step *step, char *message,
                                       size_t message_bytes)
{
    bool is_nats =
        strstr(step->send, "\r\nSUB ") != nullptr && strstr(step->send, "\r\nPUB ") != nullptr;
    if (!is_nats || strstr(step->send, "{random}") != nullptr) {
        return RAFT_OK;
    }

    return raft_text_fail(
        message, message_bytes, RAFT_INVALID,
        "all requests in the recipe share one reply subject (line %u), so responses could be "
        "mixed up: add {random} to it, or delete the data and use the installed recipe: up "
        "--fresh --like nats",
        step->line);
}
