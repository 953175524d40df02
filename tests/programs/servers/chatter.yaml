# The cluster of `bin/soak cuts`, for faults.py.
run: python3 chatter.py {id} {port}
program_folder: .
udp: true
