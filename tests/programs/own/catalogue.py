# SPDX-License-Identifier: MIT
"""Mistakes that people have made in Raft, planted in our example nodes.

    catalogue.py                lists them, with their sources
    catalogue.py NAME FOLDER    writes the node into FOLDER, and prints the arguments of sim for it

A mistake has a node, a source, and edits: a text that the node has exactly once, and its
replacement. `bin/bench search` looks for them.
"""
import shutil
import sys
from pathlib import Path

from mistake import MISTAKES

HERE = Path(__file__).resolve().parent
PY = HERE.parents[2] / "clusters/own/raft.py"
LAB = HERE / "lab/solution/raft.go"
GUIDE = "Jon Gjengset, Students' Guide to Raft"
TESTER = "what the tester of MIT's lab checks"

CATALOGUE = {
    "always_cut": (PY, GUIDE, *MISTAKES["always_cut"][1:]),
    "old_term_counted": (PY, GUIDE, *MISTAKES["old_term_counted"][1:]),
    "uncompared_commit": (PY, GUIDE, *MISTAKES["uncompared_commit"][1:]),
    "sent_before_saved": (PY, "akka-raft issue 62", *MISTAKES["sent_before_saved"][1:]),
    "small_majority": (PY, "openraft d60f1e85", ("copies[self.majority - 1]", "copies[1]")),
    "old_ack_counted": (PY, GUIDE, (
        '!= "leader" or body["term"] != self.current_term:', '!= "leader":')),
    "old_vote_counted": (PY, "willemt/raft b754309", (
        ' and body["term"] == self.current_term and', " and")),
    "vote_counted_twice": (PY, "coyote-samples issue 8", (
        'votes.add(message["src"])', "votes.add(len(self.votes))")),
    "longer_log_wins": (PY, GUIDE, ("candidate_log >= own_log", "candidate_log[1] >= own_log[1]")),
    "useless_hint": (PY, "cowsql/raft caa393a", (
        '"go_on_at": prev}', '"go_on_at": len(self.log)}')),
    "match_from_length": (LAB, GUIDE, ("(peer, prev+len(entries))", "(peer, r.last())")),
    "old_reply_used": (LAB, GUIDE, (
        "r.takeTerm(*replyTerm) && term == r.Term",
        '(r.takeTerm(*replyTerm) && term == r.Term || *replyTerm == term && r.role == "leader")')),
    "followers_never_apply": (LAB, TESTER, ("r.commit < args.LeaderCommit", "false")),
    "apply_under_lock": (LAB, TESTER, (
        "applyCh <- r.nextToApply()",
        "m := r.nextToApply(); r.mu.Lock(); applyCh <- m; r.mu.Unlock()")),
    "start_returns_length": (LAB, TESTER, (
        "return r.last(), r.Term", "return len(r.Log) - 1, r.Term")),
    "candidate_says_leader": (LAB, TESTER, (
        'r.Term, r.role == "leader"', 'r.Term, r.role != "follower"')),
    "snapshot_drops_suffix": (LAB, "camunda issue 6092", (
        "r.compact(args.", "r.Log = r.Log[:1]; r.compact(args.")),
    "old_snapshot_installed": (LAB, "NuRaft pull request 407", (
        " && args.LastIncludedIndex > r.commit", "")),
    "voter_forgets_snapshot_term": (LAB, "NuRaft pull request 668", (
        "own := r.termAt(r.last())", "own := r.termAt(r.last()); if len(r.Log) == 1 { own = 0 }")),
    "append_before_snapshot": (LAB, "RedisLabs/raft issue 49", ("prev < r.Base || ", "")),
    # These ten were written after the search had been tuned on the others.
    "heartbeat_not_compared": (LAB, GUIDE, (
        "|| r.termAt(prev) !=", "|| len(args.Entries) > 0 && r.termAt(prev) !=")),
    "match_not_reset": (LAB, GUIDE, (
        "r.next[i], r.match[i] = r.last()+1, 0", "r.next[i] = r.last() + 1")),
    "old_refusal_used": (LAB, GUIDE, (
        " && term == r.Term", ' && (term == r.Term || r.role == "leader")')),
    "conflict_keeps_suffix": (LAB, "openraft 6202138f", (
        "r.Log = append(r.Log[:index-r.Base], args.Entries[i:]...)",
        "r.Log = append(r.Log, args.Entries[i+copy(r.Log[index-r.Base:], args.Entries[i:]):]...)")),
    "candidate_forgets_snapshot": (LAB, "RedisLabs/raft pull request 14", (
        "r.termAt(r.last())}, 1",
        "r.termAt(r.last())}, 1; if len(r.Log) == 1 { args.LastLogTerm = 0 }")),
    "snapshot_refused_by_long_log": (LAB, "RedisLabs/raft issue 49", (
        "Index > r.commit {", "Index > r.last() {")),
    "refusal_resets_timer": (PY, GUIDE, (
        "        if granted:", "        self.restart_election_timer()\n        if granted:")),
    "candidate_never_retries": (PY, GUIDE, (
        "self.become_candidate()",
        'self.become_candidate() if self.role == "follower" else self.restart_election_timer()')),
    "vote_cleared_in_same_term": (PY, "akka-raft issue 56", (
        'self.leader = body["leader_id"]',
        'self.leader, self.voted_for = body["leader_id"], None')),
    "leader_reads_alone": (PY, GUIDE, (
        "        # Reads go through",
        '        if body["type"] == "read":\n'
        '            return self.reply(message, self.apply(body))\n        #')),
}

# One mistake for each planned situation. For those of lib/simulator/hunt/situations.c,
# situations/NAME.story shows it.
SITUATIONS = {
    "bare_majority": (PY, "a voter demands a log that is both as new and as long as its own", (
        "candidate_log >= own_log",
        "candidate_log[0] >= own_log[0] and candidate_log[1] >= own_log[1]")),
    "read_at_handover": (PY, "a new leader reads before it has committed an entry of its term", (
        "        # Reads go through",
        '        is_new = self.log[self.commit_index]["term"] < self.current_term\n'
        '        if body["type"] == "read" and is_new:\n'
        '            return self.reply(message, self.apply(body))\n        #')),
    "overtaken_append": (
        LAB, "a follower always cuts its log, and entries are sent only with heartbeats",
        ("r.due = time.Time{} ", ""),
        ("index > r.last() || r.termAt(index) != entry.Term {", "entry.Term > 0 {")),
    "unequal_rivals": (PY, "a candidate votes for a rival with a better log, and goes on", (
        'self.voted_for in (None, body["candidate_id"])',
        '(self.voted_for in (None, body["candidate_id"])'
        ' or self.role == "candidate" and candidate_log > own_log)')),
    "restarted_leader": (LAB, "Start does not persist the new entry", (
        "command})\n\tr.persist()", "command})")),
    "second_term": CATALOGUE["match_not_reset"],
    "unequal_snapshots": (LAB, "a follower's hint ignores its snapshot", (
        "reply.ConflictIndex = r.commit + 1",
        "if reply.ConflictIndex = r.commit + 1; prev < r.Base { reply.ConflictIndex = prev }")),
    "commit_before_entries": (
        LAB, "a follower commits its whole log, and an empty heartbeat follows each append",
        ("r.commit < prev+len(args.Entries)", "r.commit < r.last()"),
        ("\tentries := append(",
         "\tbeat := AppendArgs{r.Term, r.me, prev, r.termAt(prev), r.commit, nil}\n"
         '\tsend := func() { r.peers[peer].Call("Raft.AppendEntries", &beat, &AppendReply{}) }\n'
         "\ttime.AfterFunc(time.Millisecond, send)\n\tentries := append(")),
}

# One mistake for each place that the search visits only with some seeds or programs.
PLACES = {
    "log_saved_in_place": (
        PY, "the log has its own file, which each save empties first",
        ('        self.file.truncate(size)\n',
         '        self.file.truncate(size)\n'
         '        self.log_path = os.path.join(folder, "log.json")\n'
         '        if os.path.exists(self.log_path) and os.path.getsize(self.log_path) > 0:\n'
         '            self.log = json.load(open(self.log_path))\n'),
        ('        self.unsaved.append({"index": index, "entry": entry})',
         '        with open(self.log_path, "w") as file:\n'
         '            print(json.dumps(self.log), file=file, flush=True)\n'
         '            os.fsync(file.fileno())')),
    "half_record_kept": (
        PY, "a start skips half a record, but leaves it in the file",
        ("        self.file.truncate(size)\n", "        self.file.seek(0, os.SEEK_END)\n"),
        ("            record = json.loads(line)\n",
         "            if line.count(b'}{'):\n"
         "                break\n"
         "            record = json.loads(line)\n"),
        ("self.file.write(lines.encode())",
         "self.file.write(lines[:-1].encode()); self.file.flush(); self.file.write(b'\\n')")),
    "snapshot_overtakes": (LAB, "Snapshot takes an index that an installed one has passed", (
        "if index > r.Base {", "{")),
    "half_is_majority": (PY, "half of an even number of nodes is a majority", (
        'len(init["node_ids"]) // 2 + 1', '(len(init["node_ids"]) + 1) // 2')),
    "applied_again_for_answer": (PY, "the leader applies a command again to get its answer", (
        "self.waiting.pop(self.last_applied), answer)",
        "self.waiting.pop(self.last_applied), self.apply(command))")),
    "old_replies": (
        PY, "any reply of its term confirms that a leader may answer a read",
        ("        self.waiting = {}\n", "        self.waiting, self.reads = {}, []\n"),
        ("        self.waiting.clear()\n", "        self.waiting.clear(), self.reads.clear()\n"),
        ("        # Reads go through",
         '        is_current = self.log[self.commit_index]["term"] == self.current_term\n'
         '        if body["type"] == "read" and is_current:\n'
         "            self.reads.append((message, {self.id}))\n"
         "            return self.send_entries()\n        #"),
        ('        if body["success"]:\n',
         "        for read, heard in list(self.reads):\n"
         "            heard.add(peer)\n"
         "            if len(heard) >= self.majority:\n"
         "                self.reads.remove((read, heard))\n"
         '                self.reply(read, self.apply(read["body"]))\n'
         '        if body["success"]:\n')),
    "cas_refused_locally": (PY, "a leader refuses a cas by its own store", (
        "        # Reads go through",
        '        value = self.store.get(json.dumps(body["key"]))\n'
        '        if body["type"] == "cas" and value not in (None, body["from"]):\n'
        '            return self.reply(message, error(22, "another value"))\n        #')),
    "refusals_flood": (
        PY, "a useless hint, and a leader that answers each refusal at once",
        ('"go_on_at": prev}', '"go_on_at": body["prev_log_index"] + 1}'),
        ('+ 1, body["go_on_at"])\n',
         '+ 1, body["go_on_at"])\n            self.send_entries_to(peer)\n')),
    "leader_never_syncs": (PY, "a leader counts its own copy of an entry, but does not sync it", (
        "            os.fsync(self.file.fileno())\n            self.unsaved",
        '            self.role == "leader" or os.fsync(self.file.fileno())\n'
        "            self.unsaved")),
    "start_never_persists": SITUATIONS["restarted_leader"],
}


def plant(name, folder):
    """Returns the arguments of sim."""
    node, _, *edits = (CATALOGUE | SITUATIONS | PLACES)[name]
    source = node.read_text(encoding="utf-8")
    for old, new in edits:
        if source.count(old) != 1:
            sys.exit(f"{name}: {node.name} does not have this text exactly once: {old}")
        source = source.replace(old, new)
    if node == LAB:
        shutil.copytree(HERE / "lab", folder / "lab", dirs_exist_ok=True)
    path = folder / ("lab/solution/raft.go" if node == LAB else f"{name}.py")
    path.write_text(source, encoding="utf-8")
    return ["--lab", str(path.parent)] if node == LAB else ["--", sys.executable, "-S", str(path)]


if __name__ == "__main__":
    if len(sys.argv) == 3:
        print(*plant(sys.argv[1], Path(sys.argv[2])), sep="\n")
    else:
        for name, (node, origin, *_) in (CATALOGUE | PLACES).items():
            print(f"{name:30}{node.name:9}{origin}")
