/* SPDX-License-Identifier: MIT */
/* An order never leaves this machine, so the id of a transfer has the machine's byte order. */
#include "spec/recipe_order.h"

#include <string.h>

struct raft_span raft_recipe_order_encode(struct raft_recipe_order order,
                                          uint8_t buffer[RAFT_RECIPE_ORDER_BYTES])
{
    buffer[0] = (uint8_t)order.step;
    if (order.step != RAFT_RECIPE_ORDER_TRANSFER) {
        return (struct raft_span){buffer, 1};
    }

    memcpy(buffer + 1, &order.to, sizeof order.to);
    return (struct raft_span){buffer, RAFT_RECIPE_ORDER_BYTES};
}

bool raft_recipe_order_decode(struct raft_span command, struct raft_recipe_order *order)
{
    const uint8_t *bytes = command.data;
    if (command.bytes == RAFT_RECIPE_ORDER_BYTES && bytes[0] == RAFT_RECIPE_ORDER_TRANSFER) {
        order->step = RAFT_RECIPE_ORDER_TRANSFER;
        memcpy(&order->to, bytes + 1, sizeof order->to);
        return true;
    }

    if (command.bytes != 1) {
        return false;
    }

    *order = (struct raft_recipe_order){.step = (enum raft_recipe_order_step)bytes[0]};
    return order->step == RAFT_RECIPE_ORDER_LIST || order->step == RAFT_RECIPE_ORDER_SNAPSHOT;
}
