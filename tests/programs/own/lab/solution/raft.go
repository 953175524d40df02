// SPDX-License-Identifier: MIT

// Package raft is a correct Raft with snapshots and the interface of MIT's lab. catalogue.py plants
// mistakes in it.
package raft

import (
	"bytes"
	"encoding/gob"
	"lab/labrpc"
	"math/rand"
	"sync"
	"time"
)

type ApplyMsg struct {
	CommandValid, SnapshotValid               bool
	CommandIndex, SnapshotIndex, SnapshotTerm int
	Command                                   interface{}
	Snapshot                                  []byte
}

type Entry struct {
	Term    int
	Command interface{}
}

type VoteArgs struct{ Term, CandidateId, LastLogIndex, LastLogTerm int }

type VoteReply struct {
	Term        int
	VoteGranted bool
}

type AppendArgs struct {
	Term, LeaderId, PrevLogIndex, PrevLogTerm, LeaderCommit int
	Entries                                                 []Entry
}

type AppendReply struct {
	Term, ConflictIndex int
	Success             bool
}

type SnapshotArgs struct {
	Term, LeaderId, LastIncludedIndex, LastIncludedTerm int
	Data                                                []byte
}

type SnapshotReply struct{ Term int }

type stored struct {
	Term, Vote, Base int
	Log              []Entry // Log[0] has the term of the snapshot, which ends at Base.
}

type Raft struct {
	stored
	mu                  sync.Mutex
	wake                *sync.Cond
	peers               []*labrpc.ClientEnd
	persister           *Persister
	me, commit, applied int
	role                string
	next, match         []int
	snapshot            []byte
	due                 time.Time
}

func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Raft {
	r := &Raft{peers: peers, me: me, persister: persister, role: "follower"}
	if gob.NewDecoder(bytes.NewReader(persister.ReadRaftState())).Decode(&r.stored) != nil {
		r.stored = stored{Vote: -1, Log: []Entry{{}}}
	}
	r.snapshot = persister.ReadSnapshot()
	r.commit, r.applied = r.Base, r.Base
	r.next, r.match = make([]int, len(peers)), make([]int, len(peers))
	r.wake = sync.NewCond(&r.mu)
	r.resetTimer()
	go r.applier(applyCh)
	go r.ticker()
	return r
}

func (r *Raft) GetState() (int, bool) {
	defer r.lock()()
	return r.Term, r.role == "leader"
}

func (r *Raft) Start(command interface{}) (int, int, bool) {
	defer r.lock()()
	if r.role != "leader" {
		return -1, r.Term, false
	}
	r.Log = append(r.Log, Entry{r.Term, command})
	r.persist()
	r.due = time.Time{} // The next tick sends it.
	return r.last(), r.Term, true
}

func (r *Raft) Snapshot(index int, data []byte) {
	defer r.lock()()
	if index > r.Base {
		r.compact(index, r.termAt(index), data)
	}
}

// lock returns the function that unlocks.
func (r *Raft) lock() func() {
	r.mu.Lock()
	return r.mu.Unlock
}

func (r *Raft) last() int            { return r.Base + len(r.Log) - 1 }
func (r *Raft) termAt(index int) int { return r.Log[index-r.Base].Term }

func (r *Raft) resetTimer() {
	r.due = time.Now().Add(time.Duration(300+rand.Intn(300)) * time.Millisecond)
}

func (r *Raft) persist() {
	var state bytes.Buffer
	gob.NewEncoder(&state).Encode(r.stored)
	r.persister.SaveStateAndSnapshot(state.Bytes(), r.snapshot)
}

func (r *Raft) compact(index, term int, data []byte) {
	log := []Entry{{Term: term}}
	if index <= r.last() && r.termAt(index) == term {
		log = append(log, r.Log[index-r.Base+1:]...)
	}
	r.Log, r.Base, r.snapshot = log, index, data
	r.persist()
}

// takeTerm returns false for an older term.
func (r *Raft) takeTerm(term int) bool {
	if term > r.Term {
		if r.role == "leader" {
			r.resetTimer()
		}
		r.Term, r.Vote, r.role = term, -1, "follower"
		r.persist()
	}
	return term == r.Term
}

// follow returns false for a leader of an older term.
func (r *Raft) follow(term int, replyTerm *int) bool {
	if r.takeTerm(term) {
		r.role = "follower"
		r.resetTimer()
	}
	*replyTerm = r.Term
	return term == r.Term
}

func (r *Raft) RequestVote(args *VoteArgs, reply *VoteReply) {
	defer r.lock()()
	own := r.termAt(r.last())
	isUpToDate := args.LastLogTerm > own || args.LastLogTerm == own && args.LastLogIndex >= r.last()
	if r.takeTerm(args.Term) && (r.Vote < 0 || r.Vote == args.CandidateId) && isUpToDate {
		r.Vote, reply.VoteGranted = args.CandidateId, true
		r.persist()
		r.resetTimer()
	}
	reply.Term = r.Term
}

func (r *Raft) AppendEntries(args *AppendArgs, reply *AppendReply) {
	defer r.lock()()
	if !r.follow(args.Term, &reply.Term) {
		return
	}
	prev := args.PrevLogIndex
	if prev < r.Base || prev > r.last() || r.termAt(prev) != args.PrevLogTerm {
		reply.ConflictIndex = r.commit + 1
		return
	}
	for i, entry := range args.Entries {
		if index := prev + 1 + i; index > r.last() || r.termAt(index) != entry.Term {
			r.Log = append(r.Log[:index-r.Base], args.Entries[i:]...)
			r.persist()
			break
		}
	}
	for r.commit < args.LeaderCommit && r.commit < prev+len(args.Entries) {
		r.commit++
	}
	r.wake.Signal()
	reply.Success = true
}

func (r *Raft) InstallSnapshot(args *SnapshotArgs, reply *SnapshotReply) {
	defer r.lock()()
	if r.follow(args.Term, &reply.Term) && args.LastIncludedIndex > r.commit {
		r.compact(args.LastIncludedIndex, args.LastIncludedTerm, args.Data)
		r.commit = r.Base
		r.wake.Signal()
	}
}

// call returns true if the answer has come within the present term.
func (r *Raft) call(peer int, method string, args, reply interface{}, replyTerm *int) bool {
	term := r.Term
	r.mu.Unlock()
	isAnswered := r.peers[peer].Call("Raft."+method, args, reply)
	r.mu.Lock()
	return isAnswered && r.takeTerm(*replyTerm) && term == r.Term
}

// forPeers runs send for each peer, with the lock, unless the term or the role has changed.
func (r *Raft) forPeers(send func(peer int)) {
	for peer := range r.peers {
		go func(peer, term int, role string) {
			defer r.lock()()
			if peer != r.me && r.Term == term && r.role == role {
				send(peer)
			}
		}(peer, r.Term, r.role)
	}
}

func (r *Raft) campaign() {
	r.Term, r.Vote, r.role = r.Term+1, r.me, "candidate"
	r.persist()
	r.resetTimer()
	args, votes := VoteArgs{r.Term, r.me, r.last(), r.termAt(r.last())}, 1
	r.forPeers(func(peer int) {
		var reply VoteReply
		if !r.call(peer, "RequestVote", &args, &reply, &reply.Term) || !reply.VoteGranted {
			return
		}
		if votes++; r.role == "candidate" && 2*votes > len(r.peers) {
			r.role = "leader"
			for i := range r.peers {
				r.next[i], r.match[i] = r.last()+1, 0
			}
			r.heartbeat()
		}
	})
}

func (r *Raft) heartbeat() {
	r.due = time.Now().Add(100 * time.Millisecond)
	r.forPeers(r.replicate)
}

func (r *Raft) replicate(peer int) {
	prev := r.next[peer] - 1
	if prev < r.Base {
		args, reply := SnapshotArgs{r.Term, r.me, r.Base, r.Log[0].Term, r.snapshot}, SnapshotReply{}
		if r.call(peer, "InstallSnapshot", &args, &reply, &reply.Term) {
			r.noteMatch(peer, args.LastIncludedIndex)
		}
		return
	}
	entries := append([]Entry{}, r.Log[prev-r.Base+1:]...)
	args, reply := AppendArgs{r.Term, r.me, prev, r.termAt(prev), r.commit, entries}, AppendReply{}
	if !r.call(peer, "AppendEntries", &args, &reply, &reply.Term) {
		return
	}
	if reply.Success {
		r.noteMatch(peer, prev+len(entries))
	} else {
		r.next[peer] = reply.ConflictIndex
	}
}

func (r *Raft) noteMatch(peer, index int) {
	if index > r.match[peer] {
		r.match[peer] = index
	}
	r.next[peer] = r.match[peer] + 1
	copies := 1
	for _, match := range r.match {
		if match >= index {
			copies++
		}
	}
	if index > r.commit && 2*copies > len(r.peers) && r.termAt(index) == r.Term {
		r.commit = index
		r.wake.Signal()
	}
}

func (r *Raft) ticker() {
	for range time.Tick(20 * time.Millisecond) {
		r.mu.Lock()
		if isDue := time.Now().After(r.due); isDue && r.role == "leader" {
			r.heartbeat()
		} else if isDue {
			r.campaign()
		}
		r.mu.Unlock()
	}
}

func (r *Raft) applier(applyCh chan ApplyMsg) {
	for {
		applyCh <- r.nextToApply()
	}
}

func (r *Raft) nextToApply() ApplyMsg {
	defer r.lock()()
	for r.applied >= r.commit {
		r.wake.Wait()
	}
	if r.applied < r.Base {
		r.applied = r.Base
		return ApplyMsg{SnapshotValid: true, SnapshotIndex: r.Base, SnapshotTerm: r.Log[0].Term,
			Snapshot: r.snapshot}
	}
	r.applied++
	command := r.Log[r.applied-r.Base].Command
	return ApplyMsg{CommandValid: true, CommandIndex: r.applied, Command: command}
}
