#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The JSON Schema of cluster files and recipes, as an independent validator reads it.
# bats file_tags=launcher,needs:schema
load ../cli.bash

setup() { cluster_home && cd "$BATS_TEST_TMPDIR" || return; }

# validate FILE..: prints the errors in these files, and fails if there is one.
validate() {
  python3 -W error - "$(raftctl config --schema)" "$@" << 'END'
import json, pathlib, sys, jsonschema, yaml
schema = json.loads(pathlib.Path(sys.argv[1]).read_text())
jsonschema.Draft7Validator.check_schema(schema)
errors = [f"{name}: {error.message}" for name in sys.argv[2:]
          for error in jsonschema.Draft7Validator(schema).iter_errors(yaml.safe_load(pathlib.Path(name).read_text()))]
sys.exit("\n".join(errors) or None)
END
}

@test "the schema accepts every shipped cluster file and recipe" {
  # course.yaml lists the exercises of the lab, and is no cluster file.
  mapfile -t files < <(find "$CHECKOUT"/{clusters,tests/cli/scripts,tests/stories} \
    -name '*.yaml' ! -name course.yaml -o -name '*.json')
  assert [ "${#files[@]}" -ge 30 ]
  run -0 validate "${files[@]}"
}

@test "the schema and the parser both reject a misspelt field at every level, and a wrong value" {
  run='run: sleep {port}'
  files=() words=()
  while IFS='|' read -r word text; do
    file=wrong${#files[@]}.yaml
    printf '%b\n' "$text" > "$file"
    run -2 raftctl config "$file"
    assert_output --regexp "$file:.*$word"
    files+=("$file") words+=("$word")
  done << END
timming|timming: fast
like|like: etcd
prot|nodes: [{prot: 9101}]
rol|nodes: [{start: {rol: leader}}]
comand|nodes: [{start: {log: [{term: 1, comand: del a}]}}]
los|faults: [{link: all, los: 5%}]
link|faults: [{loss: 5%}]
rolle|$run\nprobe: {file: log, rolle: a}
rolle|$run\nprobe: [{file: log, rolle: a}]
role|$run\nput: {command: 'echo {key} {value}', ok: a, role: a}
kep|$run\nsetup: [{command: 'true', ok: a, kep: {a: b}}]
crt|$run\ntls: {crt: wrong0.yaml}
sctp|transport: sctp
maybe|pre_vote: maybe
513|entries_per_append: 513
three|nodes: three
0|nodes: 0
64|nodes: 64
2.5|nodes: 2.5
|nodes: []
first|nodes: [{id: first}]
65536|nodes: [{http: 65536}]
kvs|app: kvs
slow|timing: slow
600001|timing: 600001
150..300|election_timeout_ms: 150..300
120%|faults: [{link: all, loss: 120%}]
120|faults: [{link: all, loss: 120}]
soon|faults: [{link: all, delay: soon}]
END

  run -1 validate "${files[@]}"
  for i in "${!files[@]}"; do assert_line --regexp "^${files[i]}: .*${words[i]}"; done
  refute_output --partial '[tT]'
}

@test "the schema and the parser both accept other spellings of a value, and a reference to the schema" {
  echo '{"$schema": "cluster.schema.json", "name": 2024, "transport": "TCP", "pre_vote": "False", "seed": "7",
         "nodes": [{"id": 1, "start": {"voted_for": null}}], "_comment": ["a"]}' > right.json
  echo '{nodes: "63", app: Bank, timing: LAN}' > words.yaml
  echo '{nodes: [{id: n7, http: none}], timing: 0.5S - 1s/50}' > timing.yaml
  echo '{election_timeout_ms: 150-300, faults: [{link: all, loss: 100.0%, dup: 5, corrupt: 0.5%, delay: 1.5s, jitter: 2.5}]}' \
    > faults.yaml
  run -0 validate right.json ./*.yaml
  for file in right.json ./*.yaml; do raftctl config "$file"; done
}

@test "every field of the schema has a description and a type" {
  run -0 python3 - "$(raftctl config --schema)" << 'END'
import json, sys
for kind, fields in json.load(open(sys.argv[1]))["definitions"].items():
    for name, field in fields["properties"].items():
        is_free = name == "_comment" or (kind, name) == ("entry", "command")
        if "description" not in field or not (is_free or field.keys() & {"type", "else"}):
            print(f"the row of {name} in a {kind} needs .about and .shape")
END
  assert_output ''
}

@test "config --schema takes no file, and says so if the schema is not installed" {
  run -2 raftctl config --schema "$CHECKOUT/clusters/trio.yaml"
  run -2 raftctl config --schema --like etcd
  mkdir bin && cp "$RAFTCTL_BIN" bin
  run -1 bin/raftctl config --schema
  assert_output --partial -- --json
}
