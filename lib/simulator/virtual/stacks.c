/* SPDX-License-Identifier: MIT */
/* Reads the stacks of Go, Java and Python. */
#include "virtual/stacks.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "dialect/keys.h"

enum { FRAMES_MAX = 3, WORD_BYTES = 300 };

static const char *after_last(const char *text, char separator)
{
    const char *found = strrchr(text, separator);
    return found != nullptr ? found + 1 : text;
}

static void close_stack(struct raft_virtual_stacks *stacks)
{
    /* Threads with the same state and frames share one line. */
    uint32_t i = 0;
    while (i < stacks->count && (strcmp(stacks->list[i].frames, stacks->open.frames) != 0 ||
                                 strcmp(stacks->list[i].state, stacks->open.state) != 0)) {
        i++;
    }

    if (i < stacks->count) {
        stacks->list[i].threads++;
    } else if (i < RAFT_VIRTUAL_STACKS && stacks->open.frames_count > 0) {
        stacks->open.threads = 1;
        stacks->list[stacks->count++] = stacks->open;
    }

    stacks->open = (struct raft_virtual_stack){.threads = 0};
}

static void add_frame(struct raft_virtual_stack *stack, const char *function, const char *place)
{
    if (stack->frames_count++ < FRAMES_MAX) {
        raft_text_append(stack->frames, sizeof stack->frames, "%s%s %s",
                         stack->frames_count > 1 ? " < " : "", function, after_last(place, '/'));
    }
}

/* The function is "lab/raft.(*Raft).applier(0xc0000)", the place "/lab/raft/raft.go:120 +0x1f". */
static void read_go_frame(struct raft_virtual_stack *stack, char *function, const char *line)
{
    char place[WORD_BYTES] = "";
    const char *file = after_last(line, '/');
    char *arguments = strrchr(function, '(');

    if (arguments == nullptr ||
        raft_program_matches("*/raftctl/lab/* */raftctl/main.go* */labrpc/*", line) ||
        raft_program_matches(
            "created?by* runtime[./]* internal/* sync[./]* time.* syscall.* os[./]* "
            "io.* bufio.* fmt.* log.* reflect.* encoding/*",
            function)) {
        return;
    }

    *arguments = '\0';
    const char *name = strchr(after_last(after_last(function, '/'), ')'), '.');
    raft_text_append(place, sizeof place, "%.*s", (int)strcspn(file, " "), file);
    add_frame(stack, name != nullptr ? name + 1 : function, place);
}

void raft_virtual_stacks_read(struct raft_virtual_stacks *stacks, const char *line)
{
    struct raft_virtual_stack *stack = &stacks->open;
    char function[WORD_BYTES];
    char place[WORD_BYTES];
    char number[12];
    char state[sizeof stack->state];

    /* Python prints `  File "raft.py", line 12 in run`, and Java "\tat Raft.run(Raft.java:12)". Go
     * prints the function in one line, and its place in the next. */
    if (line[0] == '\0') {
        close_stack(stacks);
    } else if (sscanf(line, "goroutine %*[^[][%39[^],]", state) == 1 ||
               sscanf(line, " java.lang.Thread.State: %39s", state) == 1) {
        memcpy(stack->state, state, sizeof state);
    } else if (sscanf(line, " File \"%280[^\"]\", line %11[0-9] in %299s", place, number,
                      function) == 3) {
        raft_text_append(place, sizeof place, ":%s", number);
        if (!raft_program_matches("*/lib*/python3* <frozen*", place)) {
            add_frame(stack, function, place);
        }
    } else if (line[0] == '\t' && strstr(line, ".go:") != nullptr) {
        read_go_frame(stack, stacks->previous, line + 1);
    } else if (sscanf(line, "\tat %299[^(](%299[^)]", function, place) == 2 &&
               strchr(place, ':') != nullptr &&
               !raft_program_matches("java.* jdk.* sun.* com.sun.*", function)) {
        add_frame(stack, after_last(function, '.'), place);
    }

    (void)snprintf(stacks->previous, sizeof stacks->previous, "%s", line);
}

void raft_virtual_stacks_write(struct raft_virtual_stacks *stacks, uint32_t id, char *text,
                               size_t bytes)
{
    close_stack(stacks);

    for (uint32_t i = 0; i < stacks->count; i++) {
        const struct raft_virtual_stack *stack = &stacks->list[i];
        raft_text_append(text, bytes, stack->state[0] != '\0' ? "n%u [%s] " : "n%u ", id,
                         stack->state);
        raft_text_append(text, bytes, stack->threads > 1 ? "%s (%u threads)\n" : "%s\n",
                         stack->frames, stack->threads);
    }
}
