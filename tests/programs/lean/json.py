# SPDX-License-Identifier: MIT
"""The C half of json. The Python half imports re, enum and collections."""
import _json

import standard


class Settings:
    strict, object_hook, object_pairs_hook = True, None, None
    parse_int, parse_float, parse_constant = int, float, float


scan = _json.make_scanner(Settings)
encode = _json.make_encoder(None, None, _json.encode_basestring_ascii, None, ": ", ", ", False, False, True)


def loads(text):
    try:
        stripped = (text if isinstance(text, str) else text.decode()).strip(" \t\r\n")
        value, end = scan(stripped, 0)
        if end == len(stripped):
            return value
    except Exception:  # The standard function raises the proper error.
        pass
    return __getattr__("loads")(text)


def dumps(value, **options):
    return __getattr__("dumps")(value, **options) if options else "".join(encode(value, 0))


def load(file):
    return loads(file.read())


def dump(value, file):
    file.write(dumps(value))


def __getattr__(name):
    return standard.find(__name__, name)
