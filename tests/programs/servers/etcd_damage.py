#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Makes a member of etcd diverge, by overwriting bytes of its database, whose pages have no checksums.

etcd_damage.py DB value OLD NEW   replaces a value with another one of the same length
etcd_damage.py DB skip INDEX      makes a stopped member believe that it has applied the entries up to INDEX
"""
import re
import sys

path, kind, *words = sys.argv[1:]
if kind == "value":
    marker, offset, replacement = words[0].encode(), 0, words[1].encode()
else:
    marker = b"consistent_index"
    offset, replacement = len(marker), int(words[0]).to_bytes(8, "big")

with open(path, "r+b") as db:
    places = [found.start() + offset for found in re.finditer(re.escape(marker), db.read())]
    for place in places:
        db.seek(place)
        db.write(replacement)

sys.exit(0 if places else 1)
