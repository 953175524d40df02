/* SPDX-License-Identifier: MIT
 *
 * convert_proto encode|decode FILE: converts standard input between JSON and the request of the
 * first method in a .proto file, for agree.py.
 */
#include <stdlib.h>
#include <string.h>

#include "grpc/message.h"

int main(int argc, char **argv)
{
    static char input[RAFT_GRPC_BYTES_MAX];
    char why[512] = "usage: convert_proto encode|decode FILE";
    struct raft_proto *proto = argc == 3 ? raft_proto_load(argv[2], why, sizeof why) : NULL;
    if (proto == NULL) {
        fprintf(stderr, "%s\n", why);
        return 2;
    }

    const struct raft_proto_type *type = raft_proto_method_at(proto, 0)->messages[0].type;
    const struct raft_span bytes = {input, fread(input, 1, sizeof input, stdin)};
    struct raft_buffer output = {0};
    bool is_valid = strcmp(argv[1], "encode") == 0
                        ? raft_grpc_encode(type, bytes, &output, why, sizeof why)
                        : raft_grpc_decode(type, bytes, &output, why, sizeof why);

    if (!is_valid) {
        fprintf(stderr, "%s\n", why);
    } else if (output.bytes > 0) {
        fwrite(output.data, 1, output.bytes, stdout);
    }

    free(output.data);
    raft_proto_free(&proto);
    return is_valid ? 0 : 1;
}
