/* SPDX-License-Identifier: MIT
 *
 * raftnode: one node of our Raft as a process.
 */
#include "parts.h"

int main(int argc, char **argv)
{
    return run_process(argc, argv, open_store);
}
