# SPDX-License-Identifier: MIT
"""Gives a module of this directory the names that it lacks, from the standard library."""
import os
import sys

HERE = os.path.dirname(__file__)


def find(module, name):
    """Later imports of the module get the standard one too."""
    if name.startswith("__"):  # The import system only asks whether these exist.
        raise AttributeError(name)

    if os.path.dirname(sys.modules[module].__file__) == HERE:
        path, sys.path = sys.path, [folder for folder in sys.path if folder != HERE]
        del sys.modules[module]
        __import__(module)
        sys.path = path
    return getattr(sys.modules[module], name)
