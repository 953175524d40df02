# SPDX-License-Identifier: MIT
"""The C half of random. It draws the same numbers as the standard module."""
import _random

import standard

generator = _random.Random()
random, seed = generator.random, generator.seed


def uniform(low, high):
    return low + (high - low) * random()


def __getattr__(name):
    return standard.find(__name__, name)
