/* SPDX-License-Identifier: MIT
 *
 * Factors between units of time. They have the type int, so widen the other operand of a product.
 */
#ifndef RAFT_BASE_UNITS_H
#define RAFT_BASE_UNITS_H

constexpr int MS_PER_S = 1000;
constexpr int US_PER_MS = 1000;
constexpr int US_PER_S = 1000000;
constexpr int NS_PER_US = 1000;
constexpr int NS_PER_MS = 1000000;
constexpr int NS_PER_S = 1000000000;

#endif
