/* SPDX-License-Identifier: MIT
 *
 * Inserts pasted text into the dashboard's open input line, as if it were typed (input.h).
 */
#include <stdio.h>

#include "base/text.h"
#include "top/input.h"

static size_t insert(struct top_model *model, const struct top_paste *paste);

bool top_input_has_line(const struct top_model *model)
{
    return model->mode == TOP_MODE_PROMPT || model->mode == TOP_MODE_FILTER;
}

void top_input_paste(struct top_model *model, const struct top_paste *paste)
{
    char *notice = model->notice;
    size_t bytes = sizeof model->notice;
    const char *enter_hint = model->mode == TOP_MODE_PROMPT ? "; Enter runs it" : "";

    if (!top_input_has_line(model)) {
        snprintf(notice, bytes, "pasted text was ignored%s",
                 model->readonly ? "" : ": press : first to paste a command");
        return;
    }

    size_t room = sizeof model->edit.text - 1 - model->edit.length;
    bool is_cut = insert(model, paste) < paste->length || paste->is_cut;
    if (paste->lines == 0) {
        snprintf(notice, bytes, "the pasted text is blank");
    } else if (is_cut) {
        snprintf(notice, bytes, "pasted text was truncated: the line had room for %zu bytes", room);
    } else if (paste->lines > 1) {
        snprintf(notice, bytes, "pasted only the first of %u lines%s", paste->lines, enter_hint);
    } else {
        notice[0] = '\0';
    }
}

/* Inserts the text into the open line; returns how many bytes fitted. */
static size_t insert(struct top_model *model, const struct top_paste *paste)
{
    const uint8_t *text = (const uint8_t *)paste->text;
    size_t inserted = 0;
    for (size_t at = 0; at < paste->length;) {
        uint32_t code = 0;
        size_t length = raft_text_decode(text + at, paste->length - at, &code);
        size_t before = model->edit.length;
        struct top_request request;

        if (length == 0 || code < ' ' || (code >= 0x7f && code < 0xa0)) {
            if (length <= 0) {
                length = 1; /* Skips malformed bytes and control characters. */
            }
            inserted += length;
        } else {
            top_input(model, code, &request);
            inserted += model->edit.length - before;
        }

        at += length;
    }

    return inserted;
}
