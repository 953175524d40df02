# SPDX-License-Identifier: MIT
# Services on production Raft libraries, and the flags or edits that expose their bugs.
# shellcheck disable=SC2034 # The variables are for the caller.

libraries_folder=$(readlink -f "$(dirname "${BASH_SOURCE[0]}")")
hashicorp_folder=$libraries_folder/../../../../clusters/hashicorp

# build_hashicorp PROGRAM EDIT builds the example after this edit of sed, unless PROGRAM exists.
build_hashicorp() {
  [[ ! -x $1 ]] || return 0
  sed "$2" "$hashicorp_folder/kv.go" >"$1.go"
  GO111MODULE=off GOPATH=/usr/share/gocode CGO_ENABLED=0 go build -o "$1" "$1.go"
}

# choose_library NAME[:BUG] sets `subject` to the options of `raftctl sim` for that service. It writes the program
# and its recipe into the current directory.
choose_library() {
  local program=kv edit='' flags='' recipe=${1/:/-}.yaml
  subject=(-f "$recipe")

  case $1 in
    hashicorp) ;;
    hashicorp:695) flags=-unchecked-apply ;;
    hashicorp:696) flags=-repeated-transfers ;;
    hashicorp:697) flags='-snapshot-every 8' ;;
    hashicorp:stale) flags=-local-reads ;;
    hashicorp:snapshot) program=forgetful_kv edit='s/json.Marshal(s.state)/json.Marshal(struct{ Applied uint64 }{s.state.Applied})/' ;;
    libraft)
      cp "$libraries_folder/libraft_kv.yaml" "$recipe"
      [[ -x libraft_kv ]] || cc -O2 -o libraft_kv "$libraries_folder/libraft_kv.c" -lraft -luv
      return
      ;;
    etcd)
      subject=(--like etcd)
      return
      ;;
    *)
      echo "there is no subject $1" >&2
      return 2
      ;;
  esac

  build_hashicorp "$program" "$edit"
  sed "s|^run: ./kv|run: ./$program $flags|" "$hashicorp_folder/kv.yaml" >"$recipe"
}
