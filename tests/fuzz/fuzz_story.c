/* SPDX-License-Identifier: MIT
 *
 * Feeds texts to the story player. For every text the player must end, name the line of an error,
 * and not crash.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "story/play.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

enum { TEXT_MAX = 4096, STEPS_MAX = 4000 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    static FILE *nowhere;
    char message[512] = "";
    char *text = malloc(bytes + 1);
    ASSERT(text != nullptr);
    if (nowhere == nullptr) {
        nowhere = fopen("/dev/null", "w");
        ASSERT(nowhere != nullptr);
    }
    memcpy(text, data, bytes);
    text[bytes] = '\0';
    if (bytes <= TEXT_MAX) {
        bool is_good = raft_story_play_within(text, STEPS_MAX, nowhere, message, sizeof message);
        ASSERT(is_good != (message[0] >= '1' && message[0] <= '9')); /* An error has its line. */
    }
    free(text);
    return 0;
}
