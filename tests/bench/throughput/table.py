# SPDX-License-Identifier: MIT
"""Reads lines "window name entries_per_second p50_us p99_us cpu_us memory_kib" and prints their medians, and the median and
range of the ratio to the floor, which is taken within each round."""
import statistics
import sys

rows = {}
for line in sys.stdin:
    window, name, *values = line.split()
    if len(values) != 5:
        sys.exit(f"{name} did not finish with {window} outstanding")
    rows.setdefault((int(window), name), []).append([float(value) for value in values])

print(f"{'outstanding':>11}  {'':10} {'entries/s':>9} {'p50 us':>8} {'p99 us':>8} {'p99/p50':>7} {'CPU us/entry':>12} {'MiB':>5}  "
      "x of the floor")
for (window, name), runs in sorted(rows.items()):
    rate, p50, p99, cpu, memory = (statistics.median(column) for column in zip(*runs))
    spread = statistics.median(run[2] / max(run[1], 1) for run in runs)
    ratios = sorted(run[0] / floor[0] for run, floor in zip(runs, rows[window, "floor"]))
    print(f"{window:11}  {name:10} {rate:9.0f} {p50:8.0f} {p99:8.0f} {spread:7.1f} {cpu:12.1f} {memory / 1024:5.1f}  "
          f"{statistics.median(ratios):.3f}  ({ratios[0]:.3f} .. {ratios[-1]:.3f})")
