/* SPDX-License-Identifier: MIT
 *
 * completion: prints a script that calls `raftctl names` with the words typed so far. So the names
 * of nodes and clusters are current, and the three shells offer the same. `names` prints one word
 * in each line, perhaps with a tab and a description, after a first line ":files" if file names fit
 * too.
 */
#include <stdio.h>
#include <string.h>

#include "command/arguments.h"
#include "command/command.h"

static int run_completion(struct call *call);

const struct command command_completion = {
    .name = "completion",
    .group = GROUP_TOOLS,
    .summary = "print a completion script",
    .usage = "bash|zsh|fish",
    .details = "Prints a shell completion script. zsh requires `compinit` to have run first.\n"
               "\n"
               "Examples:\n"
               "  source <(raftctl completion bash)\n"
               "  source <(raftctl completion zsh)\n"
               "  raftctl completion fish | source",
    .completes = "bash|zsh|fish",
    .flags = COMMAND_NO_CLUSTER | COMMAND_NO_JSON,
    .ignores = {.name = "cluster"},
    .args_min = 1,
    .args_max = 1,
    .check = check_by_running,
    .run = run_completion,
};

/* The script calls the program by the name that was typed, which may be a path. */
static const char bash[] =
    "# bash completion for raftctl, printed by `raftctl completion bash`.\n"
    "# For `raftctl partition <Tab>` it runs `raftctl names line -- partition ''`.\n"
    "_raftctl()\n"
    "{\n"
    "  local current=${COMP_WORDS[COMP_CWORD]} program=${COMP_WORDS[0]/#\\~/$HOME} name quote=\n"
    "  local word previous= words=()\n"
    "  COMPREPLY=()\n"
    "  [[ $current == [\\'\\\"]* ]] && quote=${current:0:1} current=${current:1}\n"
    "  # bash splits role=leader into three words, and replaces only what follows the sign.\n"
    "  for word in \"${COMP_WORDS[@]:0:COMP_CWORD}\" \"$current\"; do\n"
    "    if [[ $word == = || $previous == = ]]; then words[-1]+=$word; else words+=(\"$word\"); "
    "fi\n"
    "    previous=$word\n"
    "  done\n"
    "  [[ $current == '=' ]] && current=\n"
    "  while IFS=$'\\t' read -r name _; do\n"
    "    if [[ $name == :files ]]; then\n"
    "      compopt -o filenames 2>/dev/null\n"
    "      mapfile -t COMPREPLY < <(compgen -f -- \"$current\")\n"
    "    elif [[ $name == \"${current//\\\\/}\"* ]]; then\n"
    "      # commit>= must not become a redirection.\n"
    "      [[ -n $quote ]] || printf -v name %q \"$name\"\n"
    "      COMPREPLY+=(\"$name\")\n"
    "    fi\n"
    "  done < <(\"$program\" names line -- \"${words[@]:1}\" 2>/dev/null)\n"
    "  [[ ${#COMPREPLY[@]} == 1 && ${COMPREPLY[0]} == *= ]] && compopt -o nospace 2>/dev/null\n"
    "  return 0\n"
    "}\n"
    "complete -F _raftctl raftctl\n";

static const char zsh[] =
    "#compdef raftctl\n"
    "# zsh completion for raftctl, printed by `raftctl completion zsh`.\n"
    "# For `raftctl partition <Tab>` it runs `raftctl names line -- partition ''`.\n"
    "_raftctl() {\n"
    "  local program=${${(Q)words[1]}/#\\~/$HOME} name\n"
    "  local -a names plain open described\n"
    "  names=(${(f)\"$($program names line -- \"${(@Q)words[2,CURRENT]}\" 2>/dev/null)\"})\n"
    "  [[ ${words[CURRENT]} == --*=* || ${names[1]} != :files ]] && compset -P '*='\n"
    "  if [[ ${names[1]} == :files ]]; then\n"
    "    _files\n"
    "    (($#names > 1)) || return 0\n"
    "    shift names\n"
    "  fi\n"
    "  for name in $names; do\n"
    "    case $name in\n"
    "      *$'\\t'*) described+=(\"${name/$'\\t'/:}\") ;;\n"
    "      *=) open+=($name) ;;\n"
    "      *) plain+=($name) ;;\n"
    "    esac\n"
    "  done\n"
    "  (($#described)) && _describe raftctl described\n"
    "  (($#open)) && compadd -S '' -- $open\n"
    "  (($#plain)) && compadd -- $plain\n"
    "  (($#names))\n"
    "}\n"
    "# As a file of $fpath this is the function's own first run.\n"
    "if [[ ${funcstack[1]} == _raftctl ]]; then _raftctl \"$@\"; else compdef _raftctl raftctl; "
    "fi\n";

static const char fish[] =
    "# fish completion for raftctl, printed by `raftctl completion fish`.\n"
    "# For `raftctl partition <Tab>` it runs `raftctl names line -- partition ''`.\n"
    "function __raftctl_complete\n"
    "    set -l words (commandline -opc)\n"
    "    set -l current (commandline -ct)\n"
    "    set -l program (string replace -r '^~/' \"$HOME/\" -- $words[1])\n"
    "    set -l option (string match -r -- '^--[^=]+=' \"$current\")\n"
    "    set -l names ($program names line -- $words[2..] \"$current\" 2>/dev/null)\n"
    "    if test \"$names[1]\" = :files\n"
    "        set -l paths (__fish_complete_path (string replace -- \"$option\" '' \"$current\"))\n"
    "        string join \\n -- \"$option\"$paths\n"
    "        set -e names[1]\n"
    "    end\n"
    "    set -l key (string match -r -- '^.*=' \"$current\")\n"
    "    string join \\n -- \"$key\"$names\n"
    "end\n"
    "complete -c raftctl -f -a '(__raftctl_complete)'\n";

static int run_completion(struct call *call)
{
    static const struct {
        const char *shell;
        const char *script;
    } shells[] = {{"bash", bash}, {"zsh", zsh}, {"fish", fish}};
    for (size_t i = 0; i < sizeof shells / sizeof shells[0]; i++) {
        if (strcmp(shells[i].shell, call->argv[0]) == 0) {
            fputs(shells[i].script, stdout);
            return EXIT_DONE;
        }
    }
    return complain(call, EXIT_USAGE, "unsupported shell \"%s\": expected bash, zsh or fish",
                    call->argv[0]);
}
