import sys

import old

count: int = "three"
print(old.double(2))


def halve(number):
    return number // 2
