# SPDX-License-Identifier: MIT
# The application of partitions.py.
needs: {store: {file: store.yaml, nodes: 3}}
run: python3 talker.py {port} {port2} {id}
program_folder: .
probe: {file: log, role: 'role=(\w+)'}
