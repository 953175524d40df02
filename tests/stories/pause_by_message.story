# The leader stops after it has sent its heartbeats, and each follower stops before it processes
# its own. Nobody starts an election meanwhile.
nodes 3
start all
[    0.000] n1 starts
[    0.000] n2 starts
[    0.000] n3 starts
run until converged
[  100.000] n1 election timeout: no leader was heard
[  100.000] n1 follower -> candidate (term 0)
[  100.000] n1 pre-vote started for term 1
[  101.000] n2 pre-vote granted to n1 for term 1
[  101.000] n3 pre-vote granted to n1 for term 1
[  102.000] n1 pre-vote received from n2 -> 2 so far
[  102.000] n1 election started for term 1
[  102.000] n1 stale message dropped: vote_reply of term 1 from n3
[  104.000] n2 higher term seen from n1 -> term 1
[  104.000] n2 vote granted to n1 in term 1
[  104.000] n3 higher term seen from n1 -> term 1
[  104.000] n3 vote granted to n1 in term 1
[  106.000] n1 vote received from n2 -> 2 so far
[  106.000] n1 election won with 2 of 3 votes
[  106.000] n1 candidate -> leader (term 1)
[  106.000] n1 appends 1 of term 1 (noop)
[  106.000] n1 stale message dropped: vote_reply of term 1 from n3
[  107.000] n2 appends 1 of term 1 (noop)
[  107.000] n2 follows n1 (term 1)
[  107.000] n3 appends 1 of term 1 (noop)
[  107.000] n3 follows n1 (term 1)
[  109.000] n1 peer is replicated to: n2 has up to entry 1
[  109.000] n1 commit index moved to 1
[  109.000] n1 commit 0 -> 1, applied 1
[  109.000] n1 peer is replicated to: n3 has up to entry 1
[  110.000] n2 commit index moved to 1
[  110.000] n2 commit 0 -> 1, applied 1
[  110.000] n3 commit index moved to 1
[  110.000] n3 commit 0 -> 1, applied 1
trace +messages +beats
break add after-send type=heartbeat node=n1 skip=1 count=1
run until frozen
[  111.000] n1 gets append_reply from n2: term 1, has up to 1
[  111.000] n1 gets append_reply from n3: term 1, has up to 1
[  116.000] n1 sends append to n2: term 1, 0 after 1^1, commit 1
[  116.000] n1 sends append to n3: term 1, 0 after 1^1, commit 1
[  116.000] b1 freeze: n1 has sent heartbeat to n3: after entry 1 of term 1; commit index 1; term 1
[  116.000] time stops
break add before-process type=heartbeat node=n2,n3 count=2
thaw
[  116.000] time goes on
run until frozen
[  117.000] b2 freeze: n2 processes heartbeat from n1: after entry 1 of term 1; commit index 1; term 1
[  117.000] time stops
run for 1s
thaw
[ 1117.000] time goes on
[ 1117.000] n2 gets append from n1: term 1, 0 after 1^1, commit 1
[ 1117.000] n2 sends append_reply to n1: term 1, has up to 1
[ 1117.000] b2 freeze: n3 processes heartbeat from n1: after entry 1 of term 1; commit index 1; term 1
[ 1117.000] time stops
expect frozen
run for 1s
thaw
[ 2117.000] time goes on
[ 2117.000] n1 gets append_reply from n2: term 1, has up to 1
[ 2117.000] n3 gets append from n1: term 1, 0 after 1^1, commit 1
[ 2117.000] n3 sends append_reply to n1: term 1, has up to 1
run for 50ms
[ 2118.000] n1 gets append_reply from n3: term 1, has up to 1
[ 2126.000] n1 sends append to n2: term 1, 0 after 1^1, commit 1
[ 2126.000] n1 sends append to n3: term 1, 0 after 1^1, commit 1
[ 2127.000] n2 gets append from n1: term 1, 0 after 1^1, commit 1
[ 2127.000] n2 sends append_reply to n1: term 1, has up to 1
[ 2127.000] n3 gets append from n1: term 1, 0 after 1^1, commit 1
[ 2127.000] n3 sends append_reply to n1: term 1, has up to 1
[ 2128.000] n1 gets append_reply from n2: term 1, has up to 1
[ 2128.000] n1 gets append_reply from n3: term 1, has up to 1
[ 2136.000] n1 sends append to n2: term 1, 0 after 1^1, commit 1
[ 2136.000] n1 sends append to n3: term 1, 0 after 1^1, commit 1
[ 2137.000] n2 gets append from n1: term 1, 0 after 1^1, commit 1
[ 2137.000] n2 sends append_reply to n1: term 1, has up to 1
[ 2137.000] n3 gets append from n1: term 1, 0 after 1^1, commit 1
[ 2137.000] n3 sends append_reply to n1: term 1, has up to 1
[ 2138.000] n1 gets append_reply from n2: term 1, has up to 1
[ 2138.000] n1 gets append_reply from n3: term 1, has up to 1
[ 2146.000] n1 sends append to n2: term 1, 0 after 1^1, commit 1
[ 2146.000] n1 sends append to n3: term 1, 0 after 1^1, commit 1
[ 2147.000] n2 gets append from n1: term 1, 0 after 1^1, commit 1
[ 2147.000] n2 sends append_reply to n1: term 1, has up to 1
[ 2147.000] n3 gets append from n1: term 1, 0 after 1^1, commit 1
[ 2147.000] n3 sends append_reply to n1: term 1, has up to 1
[ 2148.000] n1 gets append_reply from n2: term 1, has up to 1
[ 2148.000] n1 gets append_reply from n3: term 1, has up to 1
[ 2156.000] n1 sends append to n2: term 1, 0 after 1^1, commit 1
[ 2156.000] n1 sends append to n3: term 1, 0 after 1^1, commit 1
[ 2157.000] n2 gets append from n1: term 1, 0 after 1^1, commit 1
[ 2157.000] n2 sends append_reply to n1: term 1, has up to 1
[ 2157.000] n3 gets append from n1: term 1, 0 after 1^1, commit 1
[ 2157.000] n3 sends append_reply to n1: term 1, has up to 1
[ 2158.000] n1 gets append_reply from n2: term 1, has up to 1
[ 2158.000] n1 gets append_reply from n3: term 1, has up to 1
[ 2166.000] n1 sends append to n2: term 1, 0 after 1^1, commit 1
[ 2166.000] n1 sends append to n3: term 1, 0 after 1^1, commit 1
[ 2167.000] n2 gets append from n1: term 1, 0 after 1^1, commit 1
[ 2167.000] n2 sends append_reply to n1: term 1, has up to 1
[ 2167.000] n3 gets append from n1: term 1, 0 after 1^1, commit 1
[ 2167.000] n3 sends append_reply to n1: term 1, has up to 1
expect all term=1 leader=n1
