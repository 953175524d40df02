/* SPDX-License-Identifier: MIT
 *
 * Says what goes on in the cluster and why, and which key helps.
 *
 * The sentences are those of `status` (narrator/reasons.h) and of the web page (recording/scene.h,
 * where a scene is the state of all nodes at one moment). Conflicts between logs are named
 * at any time. The progress of an entry is explained only in a frozen cluster.
 */
#ifndef RAFTCTL_TOP_WHY_H
#define RAFTCTL_TOP_WHY_H

#include "recording/scene.h"
#include "top/model.h"

struct top_why {
    uint8_t style; /* of the text */
    char text[2 * RAFT_SCENE_TEXT];
    char advice[64];                /* "Press H to heal the links."; "" = no key helps */
    char more[2 * RAFT_SCENE_TEXT]; /* shown if there is room */
};

void top_why_find(const struct top_model *model, struct top_why *why);

#endif
