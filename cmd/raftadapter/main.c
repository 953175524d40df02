/* SPDX-License-Identifier: MIT */
/* raftadapter: one node that runs a user's program (adapter.h). */
#include "adapter.h"

int main(int argc, char **argv)
{
    return run_process(argc, argv, start_program);
}
