/* SPDX-License-Identifier: MIT
 *
 * Reads the faults of disks from a list of faults.
 */
#include "common/fault_list.h"

#include <string.h>

#include "base/text.h"

static bool is_word(const char *at, const char *word)
{
    return strcspn(at, ",") == strlen(word) && strncmp(at, word, strlen(word)) == 0;
}

void fault_list_read(const char *text, uint32_t known, struct fault_list *list)
{
    const char *at = text;
    *list = (struct fault_list){.named = 0};
    do {
        bool is_minus = *at == '-' && at != text; /* The other parser refuses it at the start. */
        const char *name = at + is_minus;
        int bytes = (int)strcspn(at, ",");
        uint32_t all = is_word(name, "all") ? known : 0;
        uint32_t named = 0U;
        if (is_word(name, "power")) {
            named = FAULT_POWER;
        } else if (is_word(name, "hold")) {
            named = FAULT_HOLD;
        } else if (is_word(name, "delay")) {
            named = FAULT_DELAY;
        }
        uint32_t fault = known & named;
        uint32_t removed = 0;
        if (is_minus) {
            removed = all | (is_word(name, "crash") ? FAULT_POWER : fault);
        }
        list->named = (list->named | fault) & ~removed;
        list->by_default = (list->by_default | all) & ~removed;
        raft_text_append(list->others, sizeof list->others, "%s%.*s", at != text ? "," : "",
                         fault != 0 ? (int)strlen("none") : bytes, fault != 0 ? "none" : at);
        at += bytes;
    } while (*at++ == ',');
}
