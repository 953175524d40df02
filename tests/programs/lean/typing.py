# SPDX-License-Identifier: MIT
"""Enough of typing for the annotations of socket_raft.py."""
import standard

Any = object


def __getattr__(name):
    return standard.find(__name__, name)
