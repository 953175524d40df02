# SPDX-License-Identifier: MIT
"""The C half of socket, without makefile(). It makes the same system calls as the standard module."""
import _socket
from _socket import *  # noqa: F401, F403

import standard


class socket(_socket.socket):
    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def accept(self):
        fd, address = self._accept()
        return socket(self.family, self.type, self.proto, fd), address


def create_server(address, *, backlog=128):
    listener = socket()
    listener.setsockopt(_socket.SOL_SOCKET, _socket.SO_REUSEADDR, 1)
    listener.bind(address)
    listener.listen(backlog)
    return listener


def __getattr__(name):
    return standard.find(__name__, name)
