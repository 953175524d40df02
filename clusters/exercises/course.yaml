# The exercises of `raftctl lab`. tests/cli/simulator/exercises.bats does each of them.
#
#   title, about   for the terminal and the page
#   story          what the page plays. A comment "# > Sentence. More." in it is a step of its own. At its end,
#                  "[to n1: x=1]", "[from n1: ok]" or "[waits for n1: x=1]" draws a client
#   setup          commands that make the cluster and freeze it; $here is this folder
#   now, task      what the student finds, and what to do
#   try            commands that do the task
#   show           commands that --check prints
#   goals          each is a sentence, with the commands and `expect` lines of a script that prove it. It says no more than
#                  they prove, whatever way the student took. In a pattern, only [[:space:]] matches the end of a line.
#                  Each goal is judged alone, so one that refers to another goal must repeat the proof of that one.
#                  A proof must not rest on a missing event: old ones are overwritten. It must allow the events that do not
#                  matter to it, such as "frozen: n3", or that of poke, which has the type cluster
#   lesson         printed when all goals are reached; true of Raft, and no claim about this run
#   questions      each with its answer

- title: Why consensus?
  about: >-
    Three nodes keep copies of the same data. A single server would lose it when it fails. The nodes must agree on every write
    and on the order of the writes, also while some of them fail. This is consensus. In Raft, one leader orders the writes, and
    a majority must store each one.
  story: consensus.story
  setup:
    - up -d -f $here/three.yaml
    - put x 1
    - wait converged
    - freeze
    - kill leader
  now: Three nodes store x=1. Their leader has just been killed.
  task: Write x=2 with a new leader. Kill its follower too, and try to write x=3. Then bring all nodes back. Make no other writes.
  try:
    - "thaw  # time goes on"
    - "get x  # is the value lost?"
    - put x 2
    - "kill followers  # one node is left"
    - "put x 3 -t 5  # this gets no answer; read why"
    - start down
    - wait converged
    - "get x  # was the write lost?"
  show: [status, log, log n1]
  goals:
    The log of n2 has x=2, from a term after term 1.: [log n2, 'expect ~"^ +[0-9]+ +([2-9]|[1-9][0-9]+) +command .* put x 2$"']
    Two nodes have been down at the same time.:
      - events --type process
      - 'expect ~"process +(killed|exit|stopped).*([[:space:]].*stopping.*)?[[:space:]].*process +(killed|exit|stopped)"'
    After a node went down, a write has waited at the leader without a majority, and all nodes are up again. Write x=3 while only the leader is up.:
      # A leader probes a follower that lacks new entries; while time is frozen, only when that follower is back. It had entry 3,
      # which is x=2. If the probe comes after a start, both nodes must have started together, and no follower may have caught
      # up to less than entry 4 before.
      - assert "up all"
      - events --type trace,process
      - 'expect ~"process +(killed|exit|stopped).*([[:space:]].*( trace |stopping).*)*[[:space:]].*process +(killed|exit|stopped).*([[:space:]].* trace .*)*([[:space:]].* starting([[:space:]].* process .*)*[[:space:]].* starting([[:space:]].*( process | trace +([^p ]|pr|peer is [^r])|up to entry ([4-9]|[1-9][0-9])).*)*)?[[:space:]].*probed: n[1-3] from entry ([4-9]|[1-9][0-9]+)"'
    The log of n2 has x=1, then x=2, then x=3, and no other value.:
      # No event names a key, so all later writes must be x=3.
      - log n2
      - 'expect ~" put x 1([[:space:]].* noop)*[[:space:]].* put x 2([[:space:]].* noop)*[[:space:]].* put x 3$"'
      - 'expect 2 times ~" command +[0-9]+ +([^p ]|p[^u]|put [^x]|put x[^ ]|put x [^3]|put x 3.)"'
    All nodes are up, follow one leader, and have applied its whole log.: [assert converged "up all"]
  lesson: >-
    Two of three nodes are a majority: they can elect a leader and commit writes. One node alone can do neither.
    A leader that is alone keeps a write in its log, and can commit it when a majority is back.
  questions:
    How many of three nodes may fail? How many of five?: >-
      One of three, and two of five. A majority must be left.
    The last node still has the data. Why must it not confirm writes alone?: >-
      It cannot tell whether the others are down or only out of reach. They could be a majority with a leader of its own, and
      the two sides would give different answers.
    Why is a majority enough?: >-
      Any two majorities share a node. So the majority that elects a leader includes a node that has each committed write.

- title: Leader election
  about: >-
    A leader sends heartbeats. A follower that hears none for a random time, its election timeout, begins a new term and asks
    the others for their votes with RequestVote. The votes of a majority make it the leader.
  story: election.story
  setup:
    - up -d --frozen -f $here/five.yaml
    - kill n1
    - held drop all
  now: n1, the leader of term 1, has just been killed. No timer has ended yet.
  task: Say which node will be the next leader. Then let the election happen with step, while time is frozen.
  try:
    - "held  # the time that each timer has left"
    - "step  # the first timer ends"
    - "step  # the candidate has stored its own vote"
    - "held  # its RequestVote messages wait"
    - step --until leader
  show: [status]
  goals:
    A node leads a term after term 1.: [assert leader "term>=2"]
    A node has won an election while time was frozen.:
      # A start with --frozen has no event, so the cluster must be that of the setup.
      - events --type trace
      - expect "forced by the start state"
      - events --type cluster,freeze,role
      - 'expect ~"(cluster created|- +freeze +frozen)([[:space:]].*( role | freeze +frozen|[-0-9] +cluster +[^s ]).*)*[[:space:]].*candidate -> leader"'
  lesson: >-
    The column VOTE shows for whom each node has voted in its term.
  questions:
    Which node becomes the candidate?: >-
      The one whose election timer ends first. Each node chooses its timeout at random.
    One of five nodes is down. How many votes does the candidate need?: >-
      Three, its own included. The majority is that of all members, also of those that are down.
    Why can a term not have two leaders?: >-
      Each node votes at most once in a term, and stores the vote on its disk before it answers. Two majorities would share a
      node that has voted twice.

- title: A split vote
  about: >-
    Two nodes may become candidates at the same time. If neither gets a majority, their term has no leader. Random timeouts
    make it unlikely that this happens again in the next term.
  story: split_vote.story
  setup:
    - up 4 -d --paper --frozen
    - campaign n1
    - campaign n2
    - step n1
    - held drop n4
    - step n2
    - step --all
    - assert no-leader term=1
  now: n1 and n2 are candidates in term 1. Each has two of the four votes.
  task: Look at the votes. Then end the tie with step, and without thaw.
  try:
    - "status  # see the column VOTE"
    - "held  # no vote waits; only timers are left"
    - "campaign n3  # as if the timer of n3 ended first"
    - step --until leader
  show: [status]
  goals:
    A node leads a term after term 1.: [assert leader "term>=2"]
    A node has won an election before any thaw.:
      - events --type command
      - expect "held drop n4."
      - events --type cluster,freeze,role
      - 'expect ~"cluster created([[:space:]].*( role | freeze +frozen|[-0-9] +cluster +[^s ]).*)*[[:space:]].*candidate -> leader"'
  lesson: >-
    Only a new term ends a tie, because each node has a new vote in it.
  questions:
    Would it help if one candidate gave up and voted for the other?: >-
      It must not. It has voted for itself in this term, and it cannot know which votes are still on their way. If votes could
      move, a term could get two leaders.
    What is different in the next term?: >-
      Each node has a new vote, and a new random timeout. Usually one timer ends so much earlier that this node wins before
      another one begins.
    Can the votes of five nodes be split too?: >-
      Yes. Three candidates can get 2, 2 and 1 votes. Two candidates can get two each if the fifth node is down.

- title: Log replication and the client's answer
  about: >-
    The leader appends a write to its log and sends it to the followers with AppendEntries. When a majority has stored the
    entry, it is committed. The leader then applies it to its state machine and answers the client.
  story: replication.story
  setup:
    - up -d -f $here/patient3.yaml
    - put x 1
    - wait converged
    - freeze
    - step --all
  now: >-
    n1 leads. All three nodes have applied entry 1, which sets x=1.
    The election timeout is 2 to 4 minutes here, so that the leader stays. If no
    leader is left (after kill, or down and up), raftctl campaign NODE begins an election at once. Repeat it if the
    node does not win, or try another node.
  task: >-
    Write x=2, and follow the entry with step, while time is frozen. Note at which step the client prints its answer. A client that waits repeats its request,
    so step may show it again; n1 appends it only once.
  try:
    - "put x 2 --at n1 -t 3600 &  # the client waits"
    - step n1 --until "last n1>=2"
    - step n1,n2 --until "last n2>=2"
    - "log  # two nodes have the entry; is it committed?"
    - step n1,n2 --until "commit>=2"
    - get x --stale --at n1
    - "get x --stale --at n2  # why is it different?"
    - step --until converged
  show: [log, log n1, get x --stale --at n2 -t 3, get x --stale --at n3 -t 3]
  goals:
    The log of n1 has the write x=2.: [log n1, 'expect ~" put x 2$"']
    A follower has stored an entry while time was frozen. It was x=2, the first entry after x=1.:
      - log n1 2..2
      - 'expect ~" put x 2$"'
      - events --type cluster,freeze,substate
      - 'expect ~"cluster created([[:space:]].*( substate |[0-9] +cluster +[^s ]).*)*[[:space:]].*- +freeze +frozen(([[:space:]].*( freeze | substate +[^p ]|[-0-9] +cluster +[^s ]).*)*[[:space:]].*- +freeze +frozen)?([[:space:]].*( substate | freeze +frozen|[-0-9] +cluster +[^s ]).*)*[[:space:]].* substate +prepared"'
    All nodes are up, follow one leader, and have applied x=2 and the rest of its log.:
      [log n1, 'expect ~" put x 2$"', assert converged "up all"]
  lesson: >-
    A follower applies an entry only when it has heard that the entry is committed.
  questions:
    When does the client get its answer?: >-
      When the leader has heard that a majority has stored the entry, and has applied it. The leader does not wait for the other
      followers.
    A follower has stored x=2, but its state machine still has x=1. Why?: >-
      It does not know yet that the entry is committed. The next AppendEntries or heartbeat carries the leader's commit index.
    The leader crashes before it answers. Was the write done?: >-
      The client cannot know. The next leader may have the entry and commit it, or it may overwrite it. So a client repeats the
      write with the same serial number, and the state machine applies it only once.

- title: Log repair
  about: >-
    After crashes, a follower may lack entries, or have entries that the leader does not have. Each AppendEntries names the entry
    before the new ones. A follower that lacks it rejects the message, and the leader goes back until the logs agree.
  story: repair.story
  setup:
    - up -d --frozen -f $here/repair.yaml
  now: n1 leads term 3. n2 lacks its last entry. n3 led term 2 before, and its log differs.
  task: Say which entries of n2 and n3 will stay. Then let n1 repair the logs with step, while time is frozen.
  try:
    - "log  # the terms of all logs"
    - "log n3  # its commands"
    - step n1,n3 --until "commit>=4"
    - log
    - step --until converged
  show: [log, log n3]
  goals:
    n3 has deleted entries while time was frozen.:
      - events --type cluster,freeze,trace
      - 'expect ~"(cluster created|- +freeze +frozen)([[:space:]].*( trace | freeze +frozen|[-0-9] +cluster +[^s ]).*)*[[:space:]].*n3 +trace +log truncated"'
    All three logs begin with the terms 1 1 3 3.: [log, 'expect 3 times ~"^n[1-3] +[0-9]+ +1 1 3 3"']
  lesson: >-
    A follower deletes the first entry that conflicts with the log of the leader, and all entries after it.
  questions:
    Which entries of n3 stay?: >-
      Entries 1 and 2, which the leader has with the same terms. The first entry with another term is deleted, with all
      entries after it.
    Had a client been told that the deleted writes are safe?: >-
      No. They were on one node only, so they were never committed, and n3 never answered these clients with ok.
    Why is it enough to compare the index and the term of one entry?: >-
      A leader makes only one entry for an index in its term, and a follower stores an entry only if the one before it matches.
      So two logs that share an entry are equal up to that entry. The paper calls this the Log Matching Property.

- title: "Figure 8 (d): an entry on a majority is lost"
  about: >-
    Figure 8 of the Raft paper shows that a majority is not always enough. An entry of an older term can be on three of five
    nodes and still be overwritten. Here a leader begins its term with an empty entry.
  story: figure8_lost.story
  setup:
    - up -d --frozen -f $here/figure8.yaml
    - kill n1
    - held drop all
    - campaign n5
    - step --until leader=n5
    - kill n5
    - held drop all
    - start n1
    - campaign n1
    - step --all
    - campaign n1
    - step --until leader=n1
    - step n1,n3 --until "event n3 has up to entry 2"
  now: This is part (c) of the figure. n1 leads term 4, and entry 2 of term 2 is on n1, n2 and n3. n5 is down.
  task: Make the cluster lose the entry of term 2.
  try:
    - "log  # three copies, and nothing is committed"
    - kill n1
    - "held drop all  # its messages are lost"
    - start n5
    - "campaign n5  # term 4: the votes are taken"
    - step --all
    - "campaign n5  # term 5"
    - step --until leader=n5
    - start n1
    - step --until converged
  show: [log]
  goals:
    n5 has won an election again, after term 4.:
      - events --type leader
      - 'expect ~"n5 +leader +leads term ([5-9]|[1-9][0-9])"'
    A node knows that entry 2 of term 3 is committed, in place of entry 2 of term 2.:
      [log, 'expect ~"^n[1-5] +([2-9]|[1-9][0-9]+) +1 3"']
  lesson: >-
    An entry of an older term is not safe just because a majority has it.
  questions:
    n2 and n3 have the entry of term 2. Why do they vote for n5, which lacks it?: >-
      A voter compares the terms of the last entries first. The log of n5 ends with term 3 and theirs with term 2, so that of n5
      is more up-to-date.
    Which rule keeps a client from having seen the lost entry?: >-
      A leader commits by counting copies only entries of its own term. n1 led term 4, so three copies of an entry of term 2
      committed nothing.

- title: "Figure 8 (e): the entry is safe"
  about: >-
    This is the other ending of Figure 8. The leader does not crash until an entry of its own term is on a majority. That
    commits this entry and all entries before it.
  story: figure8_safe.story
  setup:
    - up -d --frozen -f $here/figure8.yaml
    - kill n1
    - held drop all
    - campaign n5
    - step --until leader=n5
    - kill n5
    - held drop all
    - start n1
    - campaign n1
    - step --all
    - campaign n1
    - step --until leader=n1
    - step n1,n3 --until "event n3 has up to entry 2"
  now: This is part (c) of the figure. n1 leads term 4, and entry 2 of term 2 is on n1, n2 and n3. n5 is down.
  task: Let n1 commit, and then kill it. Then let n5 ask for votes in a new term.
  try:
    - step --until "commit>=3"
    - "log  # entry 3 of term 4 is on a majority"
    - kill n1
    - held drop all
    - start n5
    - "campaign n5  # term 4: the votes are taken"
    - step --all
    - "campaign n5  # term 5"
    - "step --all  # read why the votes are refused"
  show: [log, status]
  goals:
    A node knows that the entries of terms 2 and 4 are committed.: [log, 'expect ~"^n[1-5] +([3-9]|[1-9][0-9]+) +1 2 4"']
    n1 has committed in term 4, and has gone down after that.:
      - events --type leader,process,substate
      - 'expect ~"n1 +leader +leads term 4([[:space:]].*( substate | n[2-5] +(leader|process) ).*)*[[:space:]].*n1 +substate +sent_commit(.|[[:space:]])*n1 +process +(killed|exit|stopped)"'
    After that, a node has refused its vote to n5 because the log of n5 is behind.:
      - events --type leader,process,substate,trace
      - 'expect ~"n1 +leader +leads term 4([[:space:]].*( substate | trace | n[2-5] +(leader|process) ).*)*[[:space:]].*n1 +substate +sent_commit(.|[[:space:]])*n1 +process +(killed|exit|stopped)(.|[[:space:]])*vote refused to n5: its log is behind"'
  lesson: >-
    A node that lacks a committed entry cannot get the votes of a majority.
  questions:
    Why can n5 not win any more?: >-
      n1, n2 and n3 have an entry of term 4, and the log of n5 ends with term 3. They refuse their votes, and the other two nodes
      are no majority.
    When was the entry of term 2 committed?: >-
      Together with the entry of term 4 after it, when n1 heard that a majority has that one.
    Why does a new leader append an empty entry?: >-
      It is an entry of its own term. Without it, the entries of older terms could not be committed until a client writes.

- title: A stale leader
  about: >-
    A leader that is cut off from the majority does not know that the others have elected a new one. Two nodes then lead, in
    different terms. Only one of them can commit.
  story: stale_leader.story
  setup:
    - up -d -f $here/patient5.yaml
    - put x 1
    - wait converged
    - freeze
    - step --all
    - partition n1,n2 n3,n4,n5
    - campaign n3
    - step --until leader=n3
    - step --all
  now: >-
    The network is split: n1 n2 | n3 n4 n5. n1 still leads term 1, and n3 has just won term 2. All nodes have x=1.
    The election timeout is 2 to 4 minutes here, so that the leaders stay. If no
    leader is left (after kill, or down and up), raftctl campaign NODE begins an election at once. Repeat it if the
    node does not win, or try another node.
  task: Write to both leaders. Then heal the network, and see which write is left.
  try:
    - "status  # two leaders"
    - thaw
    - "put x 2 --at n1 -t 2  # this gets no answer"
    - put x 3 --at n3
    - "get x --at n1 -t 2  # nor does this"
    - "log  # both writes are in logs"
    - heal
    - wait converged
  show: [status, log n1]
  goals:
    During the first split, n2 has stored a new entry from n1.:
      - events --type fault,substate
      - 'expect ~"f1 made.*([[:space:]].* substate .*)*[[:space:]].*n2 +substate +prepared"'
    During the first split, n3 has committed a write in term 2.:
      # The first commit is that of its empty entry. The followers show it: the retries of n3 soon overwrite its own events.
      - log n3 3..3
      - 'expect ~"^ +3 +2 +command "'
      - events --type fault,leader,substate
      - 'expect ~"f1 made.*([[:space:]].*( substate | leader ).*)*[[:space:]].*n[45] +leader +follows n3 in term 2([[:space:]].*( substate | n[12] +leader ).*)*[[:space:]].*n[45] +substate +committed([[:space:]].*( substate | n[12] +leader ).*)*[[:space:]].*n[45] +substate +prepared([[:space:]].*( substate | n[12] +leader ).*)*[[:space:]].*n[45] +substate +committed"'
    n1 has had an entry in its log that it had to delete.: [events --type trace, 'expect ~"n1 +trace +log truncated"']
    The network is healed. All nodes are up, follow one leader, and have applied its whole log.: [assert healed converged "up all"]
  lesson: >-
    A stale leader can append a write, but it cannot commit it.
  questions:
    Two nodes lead. Why does only one client get an ok?: >-
      An answer needs a commit, and a commit needs a majority. n1 reaches only two of five nodes.
    Why must n1 not answer a read from its own state machine?: >-
      Its value may be old: the new leader may have committed later writes. A leader first confirms with a majority that it still
      leads.
    How does n1 learn that it does not lead any more?: >-
      Every message carries the term of its sender. A node that sees a higher term becomes a follower.

- title: A change of the members
  about: >-
    The list of members is an entry in the log. Nodes get this entry at different times, so the change must never allow two
    majorities that have no node in common.
  story: members.story
  setup:
    - up -d -f $here/three.yaml
    - put x 1
    - wait converged
    - freeze
  now: n1 leads, and all three nodes have x=1. A majority is two of them.
  task: Add a fourth node, and kill nodes to find out how many may fail then. Start them again, and remove n1, the leader.
  try:
    - "thaw  # a change of the members needs time"
    - member add
    - "member ls  # the quorum is the size of a majority"
    - kill n2,n3
    - "put x 2 -t 2  # this gets no answer: two of four are up"
    - start down
    - wait converged
    - member remove n1
    - wait leader converged
  show: [member ls, log leader]
  goals:
    n4 is a voter.: [member ls, 'expect ~"^n4 +voter"']
    n1 was removed after two of the four voters had been down at the same time.:
      - events --type trace,process,cluster
      # The members must not change before the second node is down.
      - 'expect ~"-> 4 voters([[:space:]].*( process | trace +[^m ]|-> 4 voters|n4 is a |as the new leader|was edited).*)*[[:space:]].*n[1-4] +process +(killed|exit|stopped).*([[:space:]].*(stopping| trace +[^m ]|-> 4 voters|n4 is a |as the new leader|was edited).*)*[[:space:]].*n[1-4] +process +(killed|exit|stopped)(.|[[:space:]])*n1 is no member"'
    n1 is no member.: [member ls, 'expect 0 times ~"^n1 "']
    Another node than n1 leads. All members are up, and have applied its whole log.: [assert leader!=n1 converged "up all"]
  lesson: >-
    Each entry of the type config is a list of members. A put that got no answer may be in the log all the same. A leader appends
    it at once, and it can be committed when a majority is back.
  questions:
    Can four nodes lose more nodes than three?: >-
      No. A majority of four is three, so one node may fail, as before.
    From when on does a node use the new members?: >-
      As soon as the entry is in its log, also before it is committed.
    Why does a new node first get the log without a vote?: >-
      As a voter it would make the majority larger at once, but it could store no new entry until it has all older ones.
    The leader removes itself. Who commits that entry?: >-
      The leader does, without counting itself. Then it steps down, and the others elect a new leader.
