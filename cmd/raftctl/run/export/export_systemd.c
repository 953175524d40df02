/* SPDX-License-Identifier: MIT
 *
 * export systemd: writes a unit for each node.
 */
#include <string.h>

#include "base/input.h"
#include "children/node_program.h"
#include "export/export.h"

/* Is it an absolute path of a file, in UTF-8? systemd also refuses quotes, backslashes and control
 * characters in a program's path, even escaped. */
static bool is_valid_path(const char *path)
{
    struct raft_span text = {path, strlen(path)};
    struct raft_input_fault fault;
    for (const char *at = path; *at != 0; at++) {
        if ((unsigned char)*at < ' ' || strchr("\"'\\\x7f", *at) != nullptr) {
            return false;
        }
    }

    return path[0] == '/' && path[text.bytes - 1] != '/' && raft_input_decode(&text, &fault);
}

/* Uses --raftnode, else the raftnode beside raftctl. For nodes on other hosts that path means
 * nothing, so it uses the plain name, which systemd searches in the standard folders. */
static void choose_program(struct export_plan *plan)
{
    const char *given = options_text(&plan->call->options, "raftnode", nullptr);
    if (given == nullptr && !export_is_local(&plan->spec)) {
        snprintf(plan->program, sizeof plan->program, "raftnode");
        return;
    }

    if (given != nullptr) {
        snprintf(plan->program, sizeof plan->program, "%s", given);
    } else if (!find_installed("raftnode", plan->program, sizeof plan->program)) {
        fatal(plan->call, EXIT_FALSE, "cannot find raftnode in the same directory as raftctl");
    }

    if (!is_valid_path(plan->program)) {
        fatal(plan->call, EXIT_USAGE,
              "systemd cannot start \"%s\": give --raftnode an absolute path in UTF-8, without "
              "quotes, backslashes or control characters",
              plan->program);
    }
}

/* Writes the path with each % doubled: in a unit, a single % begins a specifier. */
static void write_program(FILE *file, const char *path)
{
    for (const char *at = path; *at != 0; at++) {
        fprintf(file, "%s%c", *at == '%' ? "%" : "", *at);
    }
}

/* The unit does not restart after exit codes that need an operator (raftnode(8)). It uses the
 * shell's kill, because /bin/kill is not installed everywhere. */
static void write_unit(const struct export_plan *plan, const struct raft_spec_node *node)
{
    char unit[sizeof plan->spec.name + 32];
    const char *name = plan->spec.name;
    snprintf(unit, sizeof unit, "%s-n%u.service", name, node->id);
    FILE *file = export_create(plan, unit);

    fprintf(file,
            "[Unit]\n"
            "Description=Node n%u of the Raft cluster %s\n"
            "Documentation=man:raftctl-hosts(7)\n"
            "Wants=network-online.target\n"
            "After=network-online.target\n"
            "StartLimitIntervalSec=0\n"
            "\n"
            "[Service]\n"
            "User=raftctl\n"
            "ExecStart=\"",
            node->id, name);
    write_program(file, plan->program);
    fprintf(file,
            "\" --spec /etc/raftctl/%s/cluster.json --id %u "
            "--data /var/lib/raftctl/%s/n%u --key /etc/raftctl/%s/key\n"
            "ExecReload=/bin/sh -c 'kill -HUP $MAINPID'\n"
            "StateDirectory=raftctl/%s\n"
            "StateDirectoryMode=0700\n"
            "Restart=always\n"
            "RestartSec=1\n"
            "RestartPreventExitStatus=64 65 69 70\n"
            "LimitNOFILE=16384\n"
            "NoNewPrivileges=yes\n"
            "\n"
            "[Install]\n"
            "WantedBy=multi-user.target\n",
            name, node->id, name, node->id, name, name);

    export_finish(plan, file, unit);
}

static void write_units(const struct export_plan *plan)
{
    for (uint32_t i = 0; i < plan->spec.nodes_count; i++) {
        if (plan->spec.nodes[i].member != RAFT_SPEC_GONE) {
            write_unit(plan, &plan->spec.nodes[i]);
        }
    }
}

const struct export_format export_systemd = {.name = "systemd",
                                             .files = "and a unit for each node",
                                             .place = choose_program,
                                             .write = write_units};
