# The first election, one input at a time: a timer, a message or a finished write.
nodes 3 prevote=off
start all
[    0.000] n1 starts
[    0.000] n2 starts
[    0.000] n3 starts
freeze
[    0.000] time stops
trace +messages +substates
step
[    0.000] step: n1 processes its next timer
[  100.000] n1 election timeout: no leader was heard
[  100.000] n1 is leader_lost
[  100.000] n1 follower -> candidate (term 0)
[  100.000] n1 is starting_election
[  100.000] n1 election started for term 1
[  100.000] n1 is voting
expect n1 candidate term=1
step
[  101.000] step: n1 learns that a write is durable
[  101.000] n1 sends vote to n2: term 1, log ends with 0^0
[  101.000] n1 sends vote to n3: term 1, log ends with 0^0
step
[  102.000] step: n2 processes vote from n1: term 1, log ends with 0^0
[  102.000] n2 gets vote from n1: term 1, log ends with 0^0
[  102.000] n2 higher term seen from n1 -> term 1
[  102.000] n2 vote granted to n1 in term 1
step
[  103.000] step: n2 learns that a write is durable
[  103.000] n2 sends vote_reply to n1: term 1, granted
step
[  103.000] step: n3 processes vote from n1: term 1, log ends with 0^0
[  103.000] n3 gets vote from n1: term 1, log ends with 0^0
[  103.000] n3 higher term seen from n1 -> term 1
[  103.000] n3 vote granted to n1 in term 1
step
[  104.000] step: n3 learns that a write is durable
[  104.000] n3 sends vote_reply to n1: term 1, granted
step
[  104.000] step: n1 processes vote_reply from n2: term 1, granted
[  104.000] n1 gets vote_reply from n2: term 1, granted
[  104.000] n1 vote received from n2 -> 2 so far
[  104.000] n1 election won with 2 of 3 votes
[  104.000] n1 candidate -> leader (term 1)
[  104.000] n1 is became_leader
[  104.000] n1 appends 1 of term 1 (noop)
[  104.000] n1 sends append to n2: term 1, 1 after 0^0, commit 0
[  104.000] n1 sends append to n3: term 1, 1 after 0^0, commit 0
[  104.000] n1 is sent_entries
step
[  105.000] step: n1 learns that a write is durable
expect n1 leader term=1
expect n2 follower term=1 vote=n1
thaw
[  105.000] time goes on
[  105.000] n1 gets vote_reply from n3: term 1, granted
[  105.000] n1 stale message dropped: vote_reply of term 1 from n3
run until converged
[  105.000] n2 gets append from n1: term 1, 1 after 0^0, commit 0
[  105.000] n2 is joined
[  105.000] n2 is prepared
[  105.000] n2 appends 1 of term 1 (noop)
[  105.000] n2 follows n1 (term 1)
[  105.000] n3 gets append from n1: term 1, 1 after 0^0, commit 0
[  105.000] n3 is joined
[  105.000] n3 is prepared
[  105.000] n3 appends 1 of term 1 (noop)
[  105.000] n3 follows n1 (term 1)
[  107.000] n1 peer is replicated to: n2 has up to entry 1
[  107.000] n1 commit index moved to 1
[  107.000] n1 commit 0 -> 1, applied 1
[  107.000] n1 is sent_commit
[  107.000] n1 peer is replicated to: n3 has up to entry 1
[  108.000] n2 commit index moved to 1
[  108.000] n2 commit 0 -> 1, applied 1
[  108.000] n2 is committed
[  108.000] n3 commit index moved to 1
[  108.000] n3 commit 0 -> 1, applied 1
[  108.000] n3 is committed
expect all term=1 leader=n1
