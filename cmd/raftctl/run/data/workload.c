/* SPDX-License-Identifier: MIT */
/* Encodes and sends the requests of `load` and `bench` for each app. `number` counts the changes
 * from 1; WORKLOAD_READ stands for a read. A queue gets one create, then put and get in turn. */
#include "data/workload.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/text.h"
#include "data/apps.h"
#include "data/ask.h"

static enum app_verb choose_verb(enum app_kind app, uint64_t number)
{
    if (number == WORKLOAD_READ) {
        return APP_LOOK;
    }
    if (app != APP_QUEUE || number % 2 == 0) {
        return APP_PUT;
    }
    return number == 1 ? APP_CREATE : APP_GET;
}

struct raft_span workload_own_command(const struct call *call)
{
    static struct raft_spec spec;
    if (raft_view_kind(call->view) != RAFT_KIND_EMBEDDED || ask_uses_service(call)) {
        return ask_span("");
    }

    must(call_spec(call, &spec));
    if (spec.write[0] == 0) {
        fatal(call, EXIT_USAGE,
              "cluster %s has no command to write; run raftctl down, then up --write COMMAND (the "
              "data is kept)",
              call->paths.name);
    }
    return ask_span(spec.write);
}

struct raft_span workload_encode(const struct workload *workload, uint64_t number, void *buffer,
                                 size_t bytes)
{
    if (workload->own_command.bytes > 0) {
        return workload->own_command;
    }

    enum app_kind app = APP_KV;
    (void)app_find(workload->app, &app); /* Any other app gets the commands of kv. */
    const struct app_command command = {.verb = choose_verb(app, number),
                                        .name = ask_span(workload->name),
                                        .value = workload->value};
    return app_encode(app, &command, buffer, bytes);
}

void workload_check(const struct workload *workload, uint64_t number,
                    struct raft_client_answer *answer)
{
    struct raft_span why;
    char text[120];
    enum app_kind app = APP_KV;
    if (answer->outcome != RAFT_CLIENT_OK || !app_find(workload->app, &app) ||
        !app_has_refused(app, choose_verb(app, number), answer->result, &why)) {
        return;
    }

    raft_text_escape(why, text, sizeof text);
    *answer = (struct raft_client_answer){.outcome = RAFT_CLIENT_REFUSED, .node = answer->node};
    snprintf(answer->why, sizeof answer->why, "n%u refused: %s", answer->node,
             text[0] != 0 ? text : "no reason given");
}

void workload_send(const struct workload *workload, uint64_t number, void *buffer, size_t bytes,
                   struct raft_client_answer *answer)
{
    ask_send(workload->client, workload_encode(workload, number, buffer, bytes),
             number == WORKLOAD_READ ? RAFT_READ_INDEX : RAFT_READ_NOT, &workload->target, answer);
    workload_check(workload, number, answer);
}

uint64_t workload_write(struct workload workload, uint64_t number, uint64_t value,
                        struct raft_client_answer *answer)
{
    char text[24];
    char command[1100];
    raft_text_format(text, sizeof text, "%" PRIu64, value);
    workload.value = ask_span(text);

    uint64_t begun_us = workload_now_us();
    workload_send(&workload, number, command, sizeof command, answer);
    return workload_now_us() - begun_us;
}

uint64_t workload_now_us(void)
{
    return raft_clock_ns() / 1000;
}
