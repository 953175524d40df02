/* SPDX-License-Identifier: MIT
 *
 * The lists of a script (script.h).
 */
#include "narrator/script.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"

void raft_script_free(struct raft_script *script)
{
    free(script->steps);
    free(script->arrows);
    memset(script, 0, sizeof *script);
}

void raft_script_copy(struct raft_script *script, const struct raft_script *original)
{
    raft_script_free(script);
    *script = *original;
    script->steps = nullptr;
    script->arrows = nullptr;
    script->steps_count = 0;
    script->steps_room = 0;
    script->arrows_count = 0;
    script->arrows_room = 0;

    for (uint32_t i = 0; i < original->steps_count; i++) {
        *raft_script_add_step(script) = original->steps[i];
    }
    for (size_t i = 0; i < original->arrows_count; i++) {
        raft_script_add_arrow(script, &original->arrows[i]);
    }
}

void raft_script_begin(struct raft_script *script, const struct raft_view *view)
{
    raft_script_free(script);
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        script->ids[script->nodes_count++] = view->nodes[i].id;
    }
}

struct raft_script_step *raft_script_add_step(struct raft_script *script)
{
    script->steps = raft_array_reserve(script->steps, &script->steps_room, script->steps_count + 1,
                                       sizeof *script->steps);
    struct raft_script_step *step = &script->steps[script->steps_count++];
    if (script->steps_count == 1) {
        memset(step, 0, sizeof *step);
        return step;
    }

    *step = step[-1];
    memcpy(step->before, step->after, sizeof step->before);
    step->text[0] = '\0';
    step->result[0] = '\0';
    return step;
}

void raft_script_add_arrow(struct raft_script *script, const struct raft_script_arrow *arrow)
{
    script->arrows = raft_array_reserve(script->arrows, &script->arrows_room,
                                        script->arrows_count + 1, sizeof *arrow);
    script->arrows[script->arrows_count++] = *arrow;
}

void raft_script_send(struct raft_script *script, uint32_t from, uint32_t to,
                      enum raft_script_fate fate, struct raft_script_look look)
{
    raft_script_add_arrow(script, &(struct raft_script_arrow){.step = script->steps_count - 1,
                                                              .from = from,
                                                              .to = to,
                                                              .fate = fate,
                                                              .look = look,
                                                              .end_look = look});
}

struct raft_script_node raft_script_status(uint8_t tone, const char *format, ...)
{
    /* Plain nodes are faint, so that those which act stand out. */
    struct raft_script_node node = {.tone = tone != RAFT_TONE_PLAIN ? tone : RAFT_TONE_FAINT,
                                    .status_tone = tone};
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(node.status, sizeof node.status, format, arguments);
    va_end(arguments);
    return node;
}
