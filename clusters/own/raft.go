// SPDX-License-Identifier: MIT

// A small Raft node. raft.py explains the same steps in more words.
//
//	go build -o my_raft raft.go
//	raftctl up 3 -- ./my_raft
package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"path/filepath"
	"reflect"
	"sort"
	"time"
)

// raftctl carries messages of up to 1,500,000 bytes.
const (
	commandBytesMax = 1_400_000 // as JSON
	batchBytes      = 50_000    // A message with so many bytes of entries gets no further one.
)

// Before Go 1.20 the functions of rand give each process the same numbers.
var random = rand.New(rand.NewSource(time.Now().UnixNano() + int64(os.Getpid())))

type object = map[string]any

type message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body body   `json:"body"`
}

// body has the fields of all messages that a node gets.
type body struct {
	command
	MsgID     int  `json:"msg_id"`
	InReplyTo *int `json:"in_reply_to"`

	NodeID          string   `json:"node_id"` // init
	NodeIDs         []string `json:"node_ids"`
	DataDir         string   `json:"data_dir"`
	ElectionTimeout int      `json:"election_timeout_ms"`
	Heartbeat       int      `json:"heartbeat_ms"`

	Term         int     `json:"term"` // figure 2 of the Raft paper
	LastLogIndex int     `json:"last_log_index"`
	LastLogTerm  int     `json:"last_log_term"`
	VoteGranted  bool    `json:"vote_granted"`
	PrevLogIndex int     `json:"prev_log_index"`
	PrevLogTerm  int     `json:"prev_log_term"`
	Entries      []entry `json:"entries"`
	LeaderCommit int     `json:"leader_commit"`
	Success      bool    `json:"success"`
	MatchIndex   int     `json:"match_index"`
	GoOnAt       int     `json:"go_on_at"`
}

// command is what a client asks for. Without a type it does nothing.
type command struct {
	Type  string `json:"type"`
	Key   any    `json:"key,omitempty"`
	Value any    `json:"value,omitempty"`
	From  any    `json:"from,omitempty"`
	To    any    `json:"to,omitempty"`
}

type entry struct {
	Term    int     `json:"term"`
	Command command `json:"command"`
}

// record is a line of the file: a term and a vote, or an entry if it has an index.
type record struct {
	Term  int    `json:"term,omitempty"`
	Vote  string `json:"vote,omitempty"`
	Index int    `json:"index,omitempty"`
	Entry *entry `json:"entry,omitempty"`
}

type node struct {
	id                string
	peers             []string
	timeout, interval time.Duration
	deadline          time.Time

	term int // these three survive a restart
	vote string
	log  []entry // log[0] is empty; the first real entry has the index 1

	role                 string
	commitIndex, applied int
	store                map[string]any
	votes                map[string]bool
	nextIndex            map[string]int
	matchIndex           map[string]int
	waiting              map[int]message // clients, by the index of their entry

	file    *os.File
	unsaved []record
	outbox  []object
	lastID  int
}

func start(init body) *node {
	n := &node{id: init.NodeID, role: "follower", log: make([]entry, 1)}
	n.store, n.waiting = object{}, map[int]message{}
	for _, id := range init.NodeIDs {
		if id != n.id {
			n.peers = append(n.peers, id)
		}
	}
	n.timeout, n.interval = 500*time.Millisecond, 100*time.Millisecond
	if init.ElectionTimeout > 0 && init.Heartbeat > 0 {
		n.timeout = time.Duration(init.ElectionTimeout) * time.Millisecond
		n.interval = time.Duration(init.Heartbeat) * time.Millisecond
	}
	n.load(filepath.Join(init.DataDir, n.id+".log"))
	n.waitForLeader()
	return n
}

// ---- The disk: a node must never forget what it has told others

func (n *node) load(path string) {
	var err error
	n.file, err = os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	check(err)
	size := int64(0)
	lines := bufio.NewReader(n.file)
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil || bytes.IndexByte(line, 0) >= 0 { // A lost sector reads as zeros.
			break // The power failed while we wrote this line, so nobody knows of it.
		}
		var r record
		check(decode(line, &r))
		if r.Entry != nil {
			n.log = append(n.log[:r.Index], *r.Entry)
		} else {
			n.term, n.vote = r.Term, r.Vote
		}
		size += int64(len(line))
	}
	check(n.file.Truncate(size))
	check(n.file.Sync()) // The last process may have ended before its Sync.
	folder, err := os.Open(filepath.Dir(path))
	check(err)
	check(folder.Sync()) // The name of a new file must be on the disk, too.
	check(folder.Close())
}

func (n *node) setTerm(term int, vote string) {
	n.term, n.vote = term, vote
	n.unsaved = append(n.unsaved, record{Term: term, Vote: vote})
}

func (n *node) write(index int, e entry) {
	if index < len(n.log) {
		n.log = n.log[:index:index] // Messages in the outbox still use the entries after it.
	}
	n.log = append(n.log, e)
	n.unsaved = append(n.unsaved, record{Index: index, Entry: &e})
}

func (n *node) saveAndSend() {
	if len(n.unsaved) > 0 {
		_, err := n.file.Write(lines(n.unsaved))
		check(err)
		check(n.file.Sync())
	}
	os.Stdout.Write(lines(n.outbox))
	n.unsaved, n.outbox = nil, nil
}

// ---- Messages

func (n *node) send(to string, body object) {
	n.lastID++
	body["msg_id"] = n.lastID
	n.outbox = append(n.outbox, object{"src": n.id, "dest": to, "body": body})
}

func (n *node) reply(m message, body object) {
	body["in_reply_to"] = m.Body.MsgID
	n.send(m.Src, body)
}

func (n *node) fail(m message, code int, text string) {
	n.reply(m, object{"type": "error", "code": code, "text": text})
}

func (n *node) receive(m message) {
	b := m.Body
	if b.Term > n.term {
		n.setTerm(b.Term, "")
		n.follow()
	}
	switch b.Type {
	case "request_vote":
		last := len(n.log) - 1
		lastTerm := n.log[last].Term
		asNew := b.LastLogTerm > lastTerm || b.LastLogTerm == lastTerm && b.LastLogIndex >= last
		granted := b.Term == n.term && (n.vote == "" || n.vote == m.Src) && asNew
		if granted {
			n.setTerm(n.term, m.Src)
			n.waitForLeader()
		}
		n.reply(m, object{"type": "request_vote_res", "term": n.term, "vote_granted": granted})
	case "request_vote_res":
		if n.role == "candidate" && b.Term == n.term && b.VoteGranted {
			n.votes[m.Src] = true
			n.countVotes()
		}
	case "append_entries":
		n.reply(m, n.appendEntries(b))
	case "append_entries_res":
		if n.role == "leader" && b.Term == n.term {
			n.answered(m.Src, b)
		}
	case "read", "write", "cas":
		if n.role != "leader" {
			n.fail(m, 11, n.id+" is not the leader")
			return
		}
		if len(encode(b.command)) > commandBytesMax { // Its entry would block all later ones.
			n.fail(m, 12, fmt.Sprintf("the request has more than %d bytes", commandBytesMax))
			return
		}
		n.waiting[len(n.log)] = m
		n.lead(b.command)
	default:
		if b.InReplyTo == nil {
			n.fail(m, 10, "this node does not know "+b.Type)
		}
	}
}

// ---- Elections

func (n *node) waitForLeader() {
	n.deadline = time.Now().Add(n.timeout + time.Duration(random.Int63n(int64(n.timeout))))
}

func (n *node) follow() {
	if n.role == "leader" {
		n.waitForLeader()
	}
	n.role = "follower"
	for index, client := range n.waiting {
		n.fail(client, 0, n.id+" does not lead any more; the next leader may commit this, or not")
		delete(n.waiting, index)
	}
}

func (n *node) askForVotes() {
	n.role = "candidate"
	n.setTerm(n.term+1, n.id)
	n.votes = map[string]bool{n.id: true}
	n.waitForLeader()
	last := len(n.log) - 1
	for _, peer := range n.peers {
		n.send(peer, object{"type": "request_vote", "term": n.term, "candidate_id": n.id,
			"last_log_index": last, "last_log_term": n.log[last].Term})
	}
	n.countVotes()
}

func (n *node) countVotes() {
	if len(n.votes) <= (len(n.peers)+1)/2 {
		return
	}
	fmt.Fprintln(os.Stderr, "leads term", n.term)
	n.role = "leader"
	n.nextIndex, n.matchIndex = map[string]int{}, map[string]int{}
	for _, peer := range n.peers {
		n.nextIndex[peer] = len(n.log)
	}
	n.lead(command{}) // An entry of this term commits the entries before it.
}

// ---- The log

func (n *node) lead(c command) {
	n.write(len(n.log), entry{n.term, c})
	n.sendAll()
	n.commit()
}

func (n *node) sendAll() {
	for _, peer := range n.peers {
		n.sendEntries(peer)
	}
	n.deadline = time.Now().Add(n.interval)
}

func (n *node) sendEntries(peer string) {
	first := n.nextIndex[peer]
	end := first
	for size := 0; end < len(n.log) && size < batchBytes; end++ {
		size += len(encode(n.log[end]))
	}
	n.nextIndex[peer] = end // If these get lost, the follower refuses the next ones.
	n.send(peer, object{"type": "append_entries", "term": n.term, "leader_id": n.id,
		"prev_log_index": first - 1, "prev_log_term": n.log[first-1].Term,
		"entries": n.log[first:end], "leader_commit": n.commitIndex})
}

func (n *node) appendEntries(b body) object {
	answer := object{"type": "append_entries_res", "term": n.term, "success": false}
	if b.Term < n.term {
		return answer
	}
	n.role = "follower"
	n.waitForLeader()
	if b.PrevLogIndex >= len(n.log) {
		answer["go_on_at"] = len(n.log)
		return answer
	}
	if prev := b.PrevLogIndex; n.log[prev].Term != b.PrevLogTerm {
		for n.log[prev-1].Term == n.log[prev].Term { // Go back over all entries of the wrong term.
			prev--
		}
		answer["go_on_at"] = prev
		return answer
	}
	for i, e := range b.Entries {
		index := b.PrevLogIndex + 1 + i
		if index >= len(n.log) || n.log[index].Term != e.Term {
			n.write(index, e)
		}
	}
	match := b.PrevLogIndex + len(b.Entries)
	n.apply(min(b.LeaderCommit, match))
	answer["success"], answer["match_index"] = true, match
	return answer
}

func (n *node) answered(peer string, b body) {
	if b.Success {
		n.matchIndex[peer] = max(n.matchIndex[peer], b.MatchIndex)
		n.nextIndex[peer] = max(n.nextIndex[peer], b.MatchIndex+1)
		n.commit()
		if next := n.nextIndex[peer]; next == n.matchIndex[peer]+1 && next < len(n.log) {
			n.sendEntries(peer) // It has all that was sent, and there is more.
		}
	} else if b.GoOnAt > 0 { // Without it the node has refused our message of an older term.
		n.nextIndex[peer] = max(n.matchIndex[peer]+1, b.GoOnAt) // for the next heartbeat
	}
}

// commit finds the last entry that a majority has. Only entries of this term are counted.
func (n *node) commit() {
	copies := []int{len(n.log) - 1}
	for _, peer := range n.peers {
		copies = append(copies, n.matchIndex[peer])
	}
	sort.Ints(copies)
	if index := copies[(len(copies)-1)/2]; n.log[index].Term == n.term {
		n.apply(index)
	}
}

// ---- The key-value store

func (n *node) apply(commitIndex int) {
	n.commitIndex = max(n.commitIndex, commitIndex)
	for n.applied < n.commitIndex {
		n.applied++
		answer := n.execute(n.log[n.applied].Command)
		if client, exists := n.waiting[n.applied]; exists {
			n.reply(client, answer)
			delete(n.waiting, n.applied)
		}
	}
}

func (n *node) execute(c command) object {
	key := fmt.Sprintf("%T %v", c.Key, c.Key) // 1 and "1" are two keys.
	value, exists := n.store[key]
	switch {
	case c.Type == "":
		return nil
	case c.Type == "write":
		n.store[key] = c.Value
		return object{"type": "write_ok"}
	case !exists:
		text := fmt.Sprintf("the key %v does not exist", c.Key)
		return object{"type": "error", "code": 20, "text": text}
	case c.Type == "read":
		return object{"type": "read_ok", "value": value}
	case !reflect.DeepEqual(value, c.From):
		return object{"type": "error", "code": 22, "text": fmt.Sprintf("the value is %.80v", value)}
	}
	n.store[key] = c.To
	return object{"type": "cas_ok"}
}

// decode keeps numbers as they are written: a float64 would change large ones.
func decode(line []byte, to any) error {
	decoder := json.NewDecoder(bytes.NewReader(line))
	decoder.UseNumber()
	return decoder.Decode(to)
}

func encode(value any) []byte {
	text, err := json.Marshal(value)
	check(err)
	return text
}

func lines[T any](values []T) (text []byte) {
	for _, value := range values {
		text = append(append(text, encode(value)...), '\n')
	}
	return text
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// Go has min and max since 1.21.

func min(a, b int) int {
	if a < b {
		return a
	}
	return b
}

func max(a, b int) int {
	return -min(-a, -b)
}

func main() {
	messages := make(chan message, 1000)
	go func() {
		input := bufio.NewReader(os.Stdin)
		for {
			line, err := input.ReadBytes('\n')
			if err != nil {
				os.Exit(0)
			}
			var m message
			if err := decode(line, &m); err != nil {
				fmt.Fprintln(os.Stderr, "this is not a message:", err)
				continue
			}
			messages <- m
		}
	}()
	first := <-messages
	n := start(first.Body)
	n.reply(first, object{"type": "init_ok"})
	for {
		n.saveAndSend()
		select {
		case m := <-messages:
			n.receive(m)
			for len(messages) > 0 { // One write to the disk is enough for all that have arrived.
				n.receive(<-messages)
			}
		case <-time.After(time.Until(n.deadline)):
		}
		if time.Now().After(n.deadline) {
			if n.role == "leader" {
				n.sendAll()
			} else {
				n.askForVotes()
			}
		}
	}
}
