// SPDX-License-Identifier: MIT

// Package raft has the interface of a solution of MIT's lab, for lab.bats. It is no
// Raft: it applies each command at once, and its other methods do what a test asks for.
package raft

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"lab/labrpc"
	"math/rand"
	"reflect"
	"sync"
	"time"
)

type ApplyMsg struct {
	CommandValid, SnapshotValid               bool
	CommandIndex, SnapshotIndex, SnapshotTerm int
	Command                                   interface{}
	Snapshot                                  []byte
}

type Raft struct {
	mu        sync.Mutex
	last      int
	persister *Persister
	applyCh   chan ApplyMsg
}

func init() {
	fmt.Println("version 1")
	gob.Register(NoOp{})
}

// Make calls its peer, if there is one, and waits for the answer.
func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Raft {
	rf := &Raft{persister: persister, applyCh: applyCh}
	fmt.Sscan(string(persister.ReadRaftState()), &rf.last)
	if len(peers) > 1 {
		fmt.Println("random", rand.Int63())
		fmt.Println(compareWithGob(peers[1-me]))
	}
	return rf
}

func (rf *Raft) Start(command interface{}) (int, int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.last++
	rf.applyCh <- ApplyMsg{CommandValid: true, CommandIndex: rf.last, Command: command}
	return rf.last, 1, true
}

// Snapshot stores it behind a header, as some solutions do.
func (rf *Raft) Snapshot(index int, snapshot []byte) {
	rf.persister.SaveStateAndSnapshot([]byte(fmt.Sprint(index)), append([]byte("header"), snapshot...))
}

func (rf *Raft) CondInstallSnapshot(term, index int, snapshot []byte) bool {
	return term > 0
}

// Apply sends its argument to applyCh. The empty message after it waits until that was processed.
func (rf *Raft) Apply(m ApplyMsg, snapshot *[]byte) {
	rf.applyCh <- m
	rf.applyCh <- ApplyMsg{}
	*snapshot = rf.persister.ReadSnapshot()
}

type NoOp struct{ Leader int }

type Header struct{ Term, Type int }

// Rich has what JSON carries in another way than gob.
type Rich struct {
	Header
	Type       string `json:"-"`
	Large      int64
	Empty      []int
	Commands   []interface{}
	Map        map[NoOp]*Header
	Binary     string
	Time       time.Time
	Done       chan bool
	Zero, hide int
}

// compareWithGob expects the arguments back as the reply.
func compareWithGob(peer *labrpc.ClientEnd) string {
	args := Rich{Header{3, 4}, "type", 1<<62 + 1, []int{},
		[]interface{}{nil, 0, "a", "\xff", NoOp{2}, []byte{1}},
		map[NoOp]*Header{{1}: {5, 6}}, "\x00\xfe", time.Unix(7, 8).UTC(), make(chan bool), 0, 9}
	got, expected := Rich{Zero: 1}, Rich{Zero: 1}
	var wire bytes.Buffer
	if gob.NewEncoder(&wire).Encode(args) != nil || gob.NewDecoder(&wire).Decode(&expected) != nil {
		return "gob has failed"
	}
	if !peer.Call("Raft.EchoRPC", &args, &got) {
		return "no answer"
	}
	if !reflect.DeepEqual(got, expected) {
		return fmt.Sprintf("got %#v, expected %#v", got, expected)
	}
	return "the same as gob"
}
