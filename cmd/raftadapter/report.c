/* SPDX-License-Identifier: MIT
 *
 * Tells users about the mistakes and the end of their program: in events, log and status table.
 */
#include <stdio.h>
#include <unistd.h>

#include "adapter.h"
#include "base/text.h"
#include "shm/event_text.h"
#include "supervisor/clean_end.h"

void adapter_tell(struct raft_adapter *common, uint32_t, const char *text)
{
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_PROGRAM, .node = common->id};
    (void)fprintf(stderr, "n%u: %s\n", common->id, text);
    raft_shm_event_set_text(&event, text);
    (void)raft_shm_event_write(adapter.shm, adapter.slot, &event);
}

const char *adapter_errors(void)
{
    size_t all = adapter.lines.tail_bytes;
    return adapter.lines.tail + (all > LINES_TAIL_BYTES ? all - LINES_TAIL_BYTES : 0);
}

void adapter_publish_end(enum raft_shm_exit reason, const char *text)
{
    struct raft_shm_node record;
    (void)fprintf(stderr, "n%u: %s\n", adapter.common.id, text);

    if (raft_shm_node_read(adapter.shm, adapter.slot, &record)) {
        record.exit_reason = reason;
        raft_text_format(record.exit_text, sizeof record.exit_text, "%s", text);
        raft_shm_node_write(adapter.shm, adapter.slot, &record);
    }
}

[[noreturn]] void adapter_end(enum raft_shm_exit reason)
{
    int exit_code = (int)reason;
    int code;
    int signal;
    if (reason == RAFT_SHM_EXIT_PROGRAM && adapter.lines.program != nullptr &&
        raft_program_has_ended(adapter.lines.program, &code, &signal)) {
        exit_code = raft_exit_after_program(code, signal);
    }

    adapter_end_program();
    _exit(exit_code);
}

void adapter_end_after_stop(int stop_code)
{
    int code;
    int signal;
    if (!raft_program_has_ended(adapter.lines.program, &code, &signal) ||
        raft_exit_is_clean_stop(code, signal) || (signal == 0 && code == stop_code)) {
        adapter_end_program();
        return;
    }

    /* A supervisor that has adopted this process reads the exit code from the table. */
    char text[RAFT_SHM_TEXT];
    raft_adapter_explain_end(adapter_errors(), code, signal, text, sizeof text);
    adapter_publish_end((enum raft_shm_exit)raft_exit_after_program(code, signal), text);
    adapter_end(RAFT_SHM_EXIT_PROGRAM);
}
