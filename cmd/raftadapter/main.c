/* SPDX-License-Identifier: MIT */
#include "adapter.h"

int main(int argc, char **argv)
{
    return run_process(argc, argv, start_program);
}
