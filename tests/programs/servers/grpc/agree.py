# SPDX-License-Identifier: MIT
"""Compares the grpc step's encoder and decoder with protoc, on random messages.

    agree.py CONVERT_PROTO SEED

Each message is drawn both as JSON and in protoc's text format. Every scalar type occurs as a plain,
optional, packed and unpacked field, in a oneof, and in maps. Writes all.proto to this directory.
"""
import base64
import json
import math
import random
import struct
import subprocess
import sys

MESSAGES = 200
COLOURS = ["NONE", "RED", "BELOW"]
INTEGERS = [name + bits for name in ("int", "uint", "sint", "fixed", "sfixed")
            for bits in ("32", "64")]
DEFAULTS = {**dict.fromkeys(INTEGERS, 0), "float": 0, "double": 0, "bool": False, "string": "",
            "bytes": "", "Colour": "NONE"}
TYPES = [*DEFAULTS, "All"]
KEYS = [*INTEGERS, "bool", "string"]
KEY_OF = {kind: KEYS[i % len(KEYS)] for i, kind in enumerate(TYPES)}


def write_proto():
    numbers = iter(random.sample(range(1, 19000), 6 * len(TYPES) - 1) + [2 ** 29 - 1])
    fields = "".join(f"""
        {kind} plain_{kind} = {next(numbers)};
        optional {kind} optional_{kind} = {next(numbers)};
        repeated {kind} packed_{kind} = {next(numbers)};
        repeated {kind} unpacked_{kind} = {next(numbers)} [packed = false];
        map<{KEY_OF[kind]}, {kind}> map_{kind} = {next(numbers)};""" for kind in TYPES)
    branches = "".join(f"{kind} oneof_{kind} = {next(numbers)};" for kind in TYPES)

    with open("all.proto", "w") as file:
        file.write(f"""syntax = "proto3";
            service Any {{ rpc Send(Batch) returns (Batch); }}
            enum Colour {{ NONE = 0; RED = 0x10; BELOW = -3; }}
            message Batch {{ repeated All items = 1; }}
            message All {{ {fields} oneof choice {{ {branches} }} }}""")


def quote(data):
    return '"' + "".join(f"\\{byte:03o}" for byte in data) + '"'


def draw_integer(kind):
    bits = int(kind[-2:])
    low = 0 if kind[0] in "uf" else -2 ** (bits - 1)
    high = low + 2 ** bits - 1
    number = random.choice([0, low, high, random.randint(low, high) >> random.randrange(bits)])
    return number if number < 2 ** 63 else str(number), str(number)


def draw_real(kind):
    number, = struct.unpack_from(kind[0], random.randbytes(8))
    number = random.choice([number] * 6 + [0.0, 1.5, math.inf, -math.inf, math.nan])
    return number if math.isfinite(number) else json.dumps(number), repr(number)


def draw(kind, depth):
    """Returns a value as JSON and as text."""
    if kind in INTEGERS:
        return draw_integer(kind)
    if kind in ("float", "double"):
        return draw_real(kind)
    if kind == "string":
        text = "".join(random.choices('a"\\\n\x01{é€😀', k=random.choice([0, 1, 5, 70])))
        return text, quote(text.encode())
    if kind == "bytes":
        data = random.randbytes(random.choice([0, 1, 2, 3, 130]))
        return base64.b64encode(data).decode(), quote(data)
    if kind == "All":
        return draw_message(depth + 1)

    value = random.choice([True, False] if kind == "bool" else [*COLOURS, 7, -9])
    return value, str(value)


def draw_map(kind, depth):
    values, texts = {}, {}
    for _ in range(random.randrange(3)):
        key, key_text = draw(KEY_OF[kind], depth)
        key = key if isinstance(key, str) else json.dumps(key)
        values[key], text = draw(kind, depth)
        texts[key] = f"{{key: {key_text} value: {text}}}"
    return values, f"[{', '.join(texts.values())}]"


def draw_message(depth):
    values = {f"plain_{kind}": value for kind, value in DEFAULTS.items()}
    for kind in TYPES:
        values |= {f"packed_{kind}": [], f"unpacked_{kind}": [], f"map_{kind}": {}}

    fields = [(form, kind) for form in ("plain", "optional", "packed", "unpacked", "map")
              for kind in TYPES if random.random() < 0.2 / depth ** 2]
    texts = []
    for form, kind in [*fields, ("oneof", random.choice(TYPES))]:
        if form == "map":
            value, text = draw_map(kind, depth)
        elif form.endswith("packed"):
            items = [draw(kind, depth) for _ in range(random.randrange(4))]
            value, text = [item[0] for item in items], f"[{', '.join(item[1] for item in items)}]"
        else:
            value, text = draw(kind, depth)

        values[f"{form}_{kind}"] = value
        texts.append(f"{form}_{kind}: {text}")

    return values, "{" + " ".join(texts) + "}"


def compare(ours, theirs, path):
    if isinstance(theirs, dict):
        assert ours.keys() == theirs.keys(), (path, ours.keys() ^ theirs.keys())
        for key in theirs:
            compare(ours[key], theirs[key], f"{path}.{key}")
    elif isinstance(theirs, list):
        assert len(ours) == len(theirs), (path, ours, theirs)
        for i, item in enumerate(theirs):
            compare(ours[i], item, f"{path}.{i}")
    elif isinstance(theirs, float):
        form = "f" if "_float" in path else "d"
        assert struct.pack(form, ours) == struct.pack(form, theirs), (path, ours, theirs)
    else:
        assert repr(ours) == repr(theirs), (path, ours, theirs)


def run(program, action, data):
    return subprocess.check_output([program, action, "all.proto"], input=data)


def main(convert, seed):
    random.seed(int(seed))
    write_proto()
    messages = [draw_message(1) for _ in range(MESSAGES)]
    batch = {"items": [values for values, _ in messages]}

    theirs = run("protoc", "--encode=Batch", " ".join(f"items {m[1]}" for m in messages).encode())
    compare(json.loads(run(convert, "decode", theirs)), batch, "")

    ours = run(convert, "encode", json.dumps(batch, ensure_ascii=False).encode())
    compare(run("protoc", "--decode=Batch", ours).splitlines(),
            run("protoc", "--decode=Batch", theirs).splitlines(), "line")
    print(f"{MESSAGES} messages agree")


if __name__ == "__main__":
    main(*sys.argv[1:])
