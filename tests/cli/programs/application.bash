# SPDX-License-Identifier: MIT
# An application whose roles the test sets, so that nothing depends on a lease. It needs a cluster `store` of one node.

up_options=()

until_true() { until "$@"; do poll_pause; done; }
has_role() { [[ $(raftctl status "$1" -o state | tr '[:upper:]' '[:lower:]') == "$2" ]]; }
set_role() { echo "$2" > role.new && mv role.new "$RAFTCTL_HOME/data/default/$1/role"; }

# write_files [LINE..]: an application in which n1 leads. After SIGTERM an instance runs on while it has a file `drains`.
write_files() {
  require_pidfd_getfd
  echo '{nodes: 1, run: sleep infinity, probe: {command: echo leader, role: "(.+)"}}' > store.yaml
  cat > app.yaml << 'END'
needs: {store: store.yaml}
run: python3 -S {folder}/app.py
roles: {like1: leader, like2: follower, leader: leader, follower: follower}
files:
  role: like{id}
  app.py: |
    import os, signal, socket, time
    asked = []
    signal.signal(signal.SIGTERM, lambda *_: asked.append(True))
    while os.path.exists("{folder}/slow"):
        time.sleep(0.05)
    listener = socket.create_server(("127.0.0.1", {port}))
    shown = None
    while not asked or os.path.exists("{folder}/drains"):
        role = open("{folder}/role").read().strip()
        if role == "exit":
            open("{folder}/role", "w").write("follower")
            raise SystemExit(3)
        if role != shown:
            print("now", shown := role, flush=True)
        time.sleep(0.05)
END
  printf '%s\n' "$@" >> app.yaml
}

up_app() {
  write_files "probe: {command: 'cat {folder}/role', role: '(like1|like2|leader|follower)'}" "$@"
  cluster_up 2 -f app.yaml "${up_options[@]}"
  wait_for healthy
}
