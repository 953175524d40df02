# SPDX-License-Identifier: MIT
# The socket servers that the tests run in virtual time.
# shellcheck disable=SC2034 # The variables are for the caller.

subjects_folder=$(readlink -f "$(dirname "${BASH_SOURCE[0]}")")
correct_subjects=(udp-python tcp-python http-python tcp-go http-js grpc-python etcd)
buggy_subjects=(http-js:stale http-js:short http-js:nosync tcp-python:blocks grpc-python:minority grpc-python:nosync
  etcd:serializable)

# choose_subject NAME[:BUG] sets `subject` to the options of `raftctl sim` for that server. It may write a
# recipe or a program into the current directory.
choose_subject() {
  local here=$subjects_folder name=${1%:*}
  export BUG=
  [[ $1 != *:* ]] || BUG=${1#*:}

  case $name in
    udp-python)
      /usr/bin/python3 -B "$here/../family/node.py" recipe empty-entry >udp_raft.yaml
      subject=(-f udp_raft.yaml)
      ;;
    tcp-python) subject=(-f "$here/tcp_raft.yaml") ;;
    http-python) subject=(-f "$here/http_raft.yaml") ;;
    http-js) subject=(-f "$here/kv_raft.yaml") ;;
    tcp-go)
      cp "$here/rpc_raft.yaml" .
      go build -o rpc_raft "$here/rpc_raft.go"
      subject=(-f rpc_raft.yaml)
      ;;
    grpc-python)
      cp "$here"/../grpc/{grpc_raft.py,grpc_raft.yaml,raft.proto} "$here/../family/figure2.py" .
      protoc --python_out=. raft.proto
      subject=(-f grpc_raft.yaml)
      ;;
    etcd)
      subject=(--like etcd)
      if [[ $BUG == serializable ]]; then
        sed '/^get:/s/"key":/"serializable":true,&/' "$here/../../../../clusters/recipes/etcd.yaml" >serializable.yaml
        subject=(-f serializable.yaml)
      fi
      ;;
    *)
      echo "there is no subject $1" >&2
      return 2
      ;;
  esac
}
