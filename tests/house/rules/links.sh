#!/bin/bash
# SPDX-License-Identifier: MIT
# The file and the anchor of each relative link in a document exist. So do the pages and sections of the manual that the
# sources name, as in "COPIES in raftctl-hosts(7)" or "COPIES in raftctl help hosts", and the files and directories
# that the comments of headers name.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

# Prints a document with empty lines in place of its code blocks.
without_code() { awk '/^```/ { inside = !inside } { print inside ? "" : $0 }' "$1"; }

# The anchors that a git host gives to the headings.
list_anchors() { without_code "$1" | sed -nE '/^#+ /{s///; s/[^A-Za-z0-9 _-]//g; s/ /-/g; s/.*/\L&/p}'; }

check_links() {
  local page line link file
  local -A anchors
  while read -r page; do
    without_code "$page" | grep -HnoE --label="$page" '\]\([^):]+\)' || true
  done | while IFS=: read -r page line link; do
    link=${link:2:-1}
    file=${page%"${page##*/}"}${link%%#*}
    [[ $link != \#* ]] || file=$page
    if [[ ! -e $file ]]; then
      echo "$page:$line: no such file: $link"
    elif [[ $link == *\#* ]]; then
      : "${anchors[$file]=$(list_anchors "$file")}"
      [[ $'\n'${anchors[$file]}$'\n' == *$'\n'"${link#*#}"$'\n'* ]] || echo "$page:$line: no such anchor: $link"
    fi
  done
}

# A line break in a source may have cut off the first words of a section, so the end of a heading is enough.
check_mentions() {
  local source line text name files section='\b[A-Z]{2,}( [A-Z]+)* in ' page='raft(ctl|node)(-[a-z]+)*'
  list_sources '\.(c|h|in|py|yaml)' lib cmd clusters |
    xargs -r grep -HnoP "($section)?($page\([1-8]\)|man ([1-8] )?$page)|${section}raftctl help [a-z-]+" | while IFS=: read -r source line text; do
    name=${text##* }
    [[ $name == raft* ]] || name=raftctl-$name
    [[ $name == *\) ]] || name+='(?)'
    name=${name/\(/.}
    # shellcheck disable=SC2206 # The name may be a pattern.
    files=(man/${name%)}.md)
    if [[ ! -e ${files[0]} ]]; then
      echo "$source:$line: no such page: $text"
    elif [[ $text == *' in '* ]] && ! grep -qiE "^##.* ${text% in *}\$" "${files[@]}"; then
      echo "$source:$line: no such section: $text"
    fi
  done
}

# A header may leave out the first directories of a file's path, as an include does.
check_paths() {
  list_sources '\.h' lib | xargs -r grep -HnE '(^ *\*|/\*).*[a-z_0-9]/' | awk -F: '
    NR == FNR {
      for (path = $0; path != ""; sub(/^[^\/]*\/?/, "", path)) known[path] = 1
      for (path = $0; sub(/\/[^\/]*$/, "", path);) known[path] = 1
      next
    }
    {
      count = split(substr($0, length($1 $2) + 3), words, /[^A-Za-z0-9_.\/<-]+/)
      for (i = 1; i <= count; i++) {
        sub(/[.\/]+$/, "", words[i])
        is_path = words[i] ~ /^((lib|cmd|tests)\/.+|[a-z_0-9]+(\/[a-z_0-9]+)+\.[ch])$/
        if (is_path && !(words[i] in known)) print $1 ":" $2 ": no such path: " words[i]
      }
    }' <(list_sources . lib cmd tests) -
}

{
  { ls ./*.md && list_sources '\.md' .github clusters cmd lib man tests; } 2>/dev/null | sed 's|^\./||' | check_links
  check_mentions
  check_paths
} | conclude
