/* SPDX-License-Identifier: MIT */
/* An order never leaves this machine, so the id of a node has the machine's byte order. */
#include "spec/recipe_order.h"

#include <string.h>

enum { TRANSFER_BYTES = 1 + sizeof(raft_id), HASH_BYTES = 1 + sizeof(uint64_t) };

struct raft_span raft_recipe_order_encode(struct raft_recipe_order order,
                                          uint8_t buffer[RAFT_RECIPE_ORDER_BYTES])
{
    buffer[0] = (uint8_t)order.step;
    if (order.step == RAFT_RECIPE_ORDER_HASH) {
        memcpy(buffer + 1, &order.revision, sizeof order.revision);
        return (struct raft_span){buffer, HASH_BYTES};
    }

    memcpy(buffer + 1, &order.to, sizeof order.to);
    buffer[TRANSFER_BYTES] = (uint8_t)order.member_step;
    memcpy(buffer + TRANSFER_BYTES + 1, order.self, sizeof order.self);

    if (order.step == RAFT_RECIPE_ORDER_MEMBER) {
        return (struct raft_span){buffer, RAFT_RECIPE_ORDER_BYTES};
    }
    return (struct raft_span){buffer,
                              order.step == RAFT_RECIPE_ORDER_TRANSFER ? TRANSFER_BYTES : 1};
}

bool raft_recipe_order_decode(struct raft_span command, struct raft_recipe_order *order)
{
    const uint8_t *bytes = command.data;
    if (command.bytes == TRANSFER_BYTES && bytes[0] == RAFT_RECIPE_ORDER_TRANSFER) {
        *order = (struct raft_recipe_order){.step = RAFT_RECIPE_ORDER_TRANSFER};
        memcpy(&order->to, bytes + 1, sizeof order->to);
        return true;
    }

    if (command.bytes == HASH_BYTES && bytes[0] == RAFT_RECIPE_ORDER_HASH) {
        *order = (struct raft_recipe_order){.step = RAFT_RECIPE_ORDER_HASH};
        memcpy(&order->revision, bytes + 1, sizeof order->revision);
        return true;
    }

    if (command.bytes == RAFT_RECIPE_ORDER_BYTES && bytes[0] == RAFT_RECIPE_ORDER_MEMBER) {
        *order = (struct raft_recipe_order){.step = RAFT_RECIPE_ORDER_MEMBER,
                                            .member_step = bytes[TRANSFER_BYTES]};
        memcpy(&order->to, bytes + 1, sizeof order->to);
        memcpy(order->self, bytes + TRANSFER_BYTES + 1, sizeof order->self - 1);
        return order->member_step < RAFT_RECIPE_MEMBER_STEPS_COUNT;
    }

    if (command.bytes != 1) {
        return false;
    }

    *order = (struct raft_recipe_order){.step = (enum raft_recipe_order_step)bytes[0]};
    return order->step == RAFT_RECIPE_ORDER_LIST || order->step == RAFT_RECIPE_ORDER_SNAPSHOT ||
           order->step == RAFT_RECIPE_ORDER_POSITION;
}
