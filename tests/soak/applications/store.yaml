# SPDX-License-Identifier: MIT
# The cluster that talker.yaml needs.
run: python3 talker.py {port} {port2} {id}
program_folder: .
