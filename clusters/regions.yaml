# Five nodes in three regions: n1 and n2 are in the east, n3 and n4 in the west, and n5 is overseas.
# Each delay is for one direction, so it is half of what ping reports.
#   raftctl up -f clusters/regions.yaml
#   raftctl faults; raftctl bench --for 5s
name: regions
nodes: 5
timing: 1s
network:
  - {link: n1-n2, delay: 0.5ms}
  - {link: n3-n4, delay: 0.5ms}
  - {link: "n1,n2-n3,n4", delay: 30ms}
  - {link: "n1,n2-n5", delay: 40ms}
  - {link: "n3,n4-n5", delay: 65ms}
