/* SPDX-License-Identifier: MIT */
/* raftadapter: one node that runs a user's program (adapter.h), or the wrapper of a program that
 * embeds its own node (embedded.h). */
#include "adapter.h"
#include "embedded.h"

int main(int argc, char **argv)
{
    return run_process_or_wrapper(argc, argv, start_program, &embedded_wrapper);
}
