#!/bin/bash
# SPDX-License-Identifier: MIT
# family [--quiet RUNS] [--loaded RUNS] [--jobs CLUSTERS] [--seeds N] [--restarts N] [SUBJECT..]
#     the planned situations of chaos accuse no correct Raft: small ones, built-in nodes,
#     etcd, Consul and NATS; 3 quiet runs each, and 2 beside busy loops. --help lists the subjects
#     The unusual Rafts get a search of sim and restarts under up instead

exec python3 "$(dirname "$0")/../programs/servers/family/campaign.py" "$@"
