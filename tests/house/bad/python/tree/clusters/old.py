import os
count: int = "unchecked"
def double(number): return 2 * number
