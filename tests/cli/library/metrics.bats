#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The Grafana dashboard asks only for what a running node prints at /metrics.
# bats file_tags=library
load ../cli.bash

setup() { cluster_up 3; }
teardown() { cluster_down; }

@test "each query of the Grafana dashboard finds its metrics and labels" {
  raftctl wait converged
  for address in $(raftctl status -o http); do curl -sf "http://$address/metrics"; done > "$RAFTCTL_HOME/metrics"
  run -0 python3 - "$CHECKOUT/lib/library/server/grafana.json" "$RAFTCTL_HOME/metrics" <<'END'
import json, re, sys

text = open(sys.argv[2]).read()
types = dict(re.findall(r"^# TYPE (\w+) (\w+)$", text, re.M))
printed = {}  # metric -> its labels, as {name: values}
for name, labels in re.findall(r"^(\w+)(?:\{(.*)\})? \d+$", text, re.M):
    values = printed.setdefault(name, {"job": set(), "instance": set()})  # Prometheus adds these two.
    for label, value in re.findall(r'(\w+)="([^"]*)"', labels):
        values.setdefault(label, set()).add(value)

queries = [target["expr"] for panel in json.load(open(sys.argv[1]))["panels"] for target in panel["targets"]]
assert len(queries) >= 10
for query in queries:
    selectors = re.findall(r"(raft_\w+)\{([^}]*)\}", query)
    assert selectors, query
    assert query.count("raft_") == len(selectors), f"without a selector: {query}"
    for name, labels in selectors:
        assert name in printed, f"{name} is not printed: {query}"
        for label, value in re.findall(r'(\w+)="([^"]*)"', labels):
            assert value in printed[name].get(label, ()), f"{name} has no {label}={value}: {query}"
        for label in re.findall(r"by \((\w+)\)", query):
            assert any(label in printed[other] for other, _ in selectors), f"{name} has no label {label}: {query}"
    for label in re.findall(r"group_left \((\w+)\)", query):
        assert label in printed[selectors[-1][0]], f"{selectors[-1][0]} has no label {label}: {query}"
    for name in re.findall(r"rate\((\w+)", query):
        assert types[name] == "counter", f"rate of a gauge: {query}"

panels = json.load(open(sys.argv[1]))["panels"]
assert len({panel["id"] for panel in panels}) == len(panels), "two panels share an id"
for panel in panels:  # A query over the time range would show the last values of a dead cluster.
    assert panel["type"] != "stat" or all(target.get("instant") for target in panel["targets"]), panel["title"]
print(len(queries), "queries")
END
}

@test "the metrics show the size of the state, its keys and the remembered replies" {
  metric() { curl --noproxy '*' -sf "http://$(raftctl status n1 -o http)/metrics" | sed -n "s/^$1 //p"; }
  must_put one 12345
  must_put two 12345
  raftctl get two --at n1 || raftctl wait converged

  assert_equal "$(metric raft_state_items)" 2
  assert_equal "$(metric raft_remembered_replies)" 1
  # A snapshot stores six bytes of lengths with each pair.
  assert_equal $(($(metric raft_state_bytes) - $(metric raft_remembered_reply_bytes))) $((2 * (6 + 3 + 5)))
}
