// SPDX-License-Identifier: MIT

// A Raft with a key-value store, whose nodes use net/rpc over TCP.
//
//	rpc_raft CONFIG.json
//
// The file has the node's index, its address for clients, and the addresses of all nodes. Clients
// use PUT and GET /kv/KEY, and a node that does not lead answers 421.
package main

import (
	"encoding/json"
	"io"
	"log"
	"math/rand"
	"net"
	"net/http"
	"net/rpc"
	"os"
	"sort"
	"sync"
	"time"
)

const (
	heartbeat = 100 * time.Millisecond
	timeout   = 500 * time.Millisecond
	nobody    = -1
)

type Entry struct {
	Term    int
	Key     string
	Value   string
	IsWrite bool
}

type RequestVoteArgs struct{ Term, CandidateId, LastLogIndex, LastLogTerm int }

type RequestVoteReply struct {
	Term        int
	VoteGranted bool
}

type AppendEntriesArgs struct {
	Term, LeaderId, PrevLogIndex, PrevLogTerm, LeaderCommit int
	Entries                                                 []Entry
}

type AppendEntriesReply struct {
	Term    int
	Success bool
}

// record is one line of the journal: the term, the vote and the log from the index First.
type record struct {
	Term, Vote, First int
	Entries           []Entry
}

// outcome is what a client gets when the index of its entry is applied.
type outcome struct {
	term    int
	value   string
	isFound bool
}

type peer struct {
	address     string
	client      *rpc.Client // only its goroutine uses it
	wake        chan struct{}
	next, match int
}

type Raft struct {
	mutex              sync.Mutex
	self               int
	peers              []*peer
	journal            *os.File
	term, vote, commit int
	log                []Entry
	role               string
	votes              map[*peer]bool
	deadline           time.Time
	store              map[string]string
	waiting            map[int][]chan outcome
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// load reads the journal up to a torn line, and replaces it by a synced one.
func (r *Raft) load() {
	if file, err := os.Open("journal"); err == nil {
		decoder := json.NewDecoder(file)
		for next := (record{}); decoder.Decode(&next) == nil; next = (record{}) {
			r.term, r.vote, r.log = next.Term, next.Vote, append(r.log[:next.First], next.Entries...)
		}
		check(file.Close())
	}

	var err error
	r.journal, err = os.Create("journal.new")
	check(err)
	r.save(1)
	check(os.Rename("journal.new", "journal"))

	folder, err := os.Open(".")
	check(err)
	check(folder.Sync())
	check(folder.Close())
}

func (r *Raft) save(first int) {
	check(json.NewEncoder(r.journal).Encode(record{r.term, r.vote, first, r.log[first:]}))
	check(r.journal.Sync())
}

func (r *Raft) awaitLeader() {
	r.deadline = time.Now().Add(timeout + time.Duration(rand.Int63n(int64(timeout))))
}

func (r *Raft) seeTerm(term int) {
	if term > r.term {
		if r.role == "leader" {
			r.awaitLeader()
		}
		r.term, r.vote, r.role = term, nobody, "follower"
		r.save(len(r.log))
	}
}

func (r *Raft) wakePeers() {
	for _, p := range r.peers {
		select {
		case p.wake <- struct{}{}:
		default:
		}
	}
}

func (r *Raft) RequestVote(args *RequestVoteArgs, reply *RequestVoteReply) error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.seeTerm(args.Term)

	last := len(r.log) - 1
	isUpToDate := args.LastLogTerm > r.log[last].Term ||
		args.LastLogTerm == r.log[last].Term && args.LastLogIndex >= last
	isFree := args.Term == r.term && (r.vote == nobody || r.vote == args.CandidateId)
	*reply = RequestVoteReply{r.term, isFree && isUpToDate}

	if reply.VoteGranted {
		r.vote = args.CandidateId
		r.save(len(r.log))
		r.awaitLeader()
	}
	return nil
}

func (r *Raft) AppendEntries(args *AppendEntriesArgs, reply *AppendEntriesReply) error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.seeTerm(args.Term)
	reply.Term = r.term
	if args.Term < r.term {
		return nil
	}

	r.role = "follower"
	r.awaitLeader()
	if args.PrevLogIndex >= len(r.log) || r.log[args.PrevLogIndex].Term != args.PrevLogTerm {
		return nil
	}

	// Only a conflict cuts the log: a late request must not remove newer entries.
	for i, entry := range args.Entries {
		if index := args.PrevLogIndex + 1 + i; index == len(r.log) || r.log[index].Term != entry.Term {
			r.log = append(r.log[:index:index], args.Entries[i:]...)
			r.save(index)
			break
		}
	}

	commit := args.PrevLogIndex + len(args.Entries)
	if args.LeaderCommit < commit {
		commit = args.LeaderCommit
	}
	r.apply(commit)
	reply.Success = true
	return nil
}

func (r *Raft) apply(commit int) {
	for r.commit < commit {
		r.commit++
		entry := r.log[r.commit]
		if entry.IsWrite {
			r.store[entry.Key] = entry.Value
		}

		value, isFound := r.store[entry.Key]
		for _, client := range r.waiting[r.commit] {
			client <- outcome{entry.Term, value, isFound}
		}
		delete(r.waiting, r.commit)
	}
}

func (r *Raft) propose(entry Entry) {
	entry.Term = r.term
	r.log = append(r.log, entry)
	r.save(len(r.log) - 1)
	r.countCopies()
	r.wakePeers()
}

func (r *Raft) countCopies() {
	indexes := []int{len(r.log) - 1}
	for _, p := range r.peers {
		indexes = append(indexes, p.match)
	}
	sort.Ints(indexes)

	if index := indexes[(len(indexes)-1)/2]; r.log[index].Term == r.term {
		r.apply(index)
	}
}

func (r *Raft) countVotes() {
	if r.role != "candidate" || 2*(len(r.votes)+1) <= len(r.peers)+1 {
		return
	}

	r.role = "leader"
	for _, p := range r.peers {
		p.next, p.match = len(r.log), 0
	}
	r.propose(Entry{})
}

// call gives up a connection whose peer does not answer in time.
func (p *peer) call(method string, args, reply any) bool {
	if p.client == nil {
		connection, err := net.DialTimeout("tcp", p.address, timeout)
		if err != nil {
			return false
		}
		p.client = rpc.NewClient(connection)
	}

	client := p.client
	limit := time.AfterFunc(timeout, func() { client.Close() })
	err := client.Call(method, args, reply)
	if !limit.Stop() || err != nil {
		client.Close()
		p.client = nil
	}
	return err == nil
}

// askForVote and replicate hold the mutex, except during their call.
func (r *Raft) askForVote(p *peer) {
	last := len(r.log) - 1
	args, reply := RequestVoteArgs{r.term, r.self, last, r.log[last].Term}, RequestVoteReply{}
	r.mutex.Unlock()
	isAnswered := p.call("Raft.RequestVote", &args, &reply)
	r.mutex.Lock()

	if isAnswered {
		r.seeTerm(reply.Term)
		if r.term == args.Term && reply.VoteGranted {
			r.votes[p] = true
			r.countVotes()
		}
	}
}

// replicate returns whether the next request should follow at once.
func (r *Raft) replicate(p *peer) bool {
	prev := p.next - 1
	entries := append([]Entry(nil), r.log[prev+1:]...)
	args := AppendEntriesArgs{r.term, r.self, prev, r.log[prev].Term, r.commit, entries}
	reply := AppendEntriesReply{}
	r.mutex.Unlock()
	isAnswered := p.call("Raft.AppendEntries", &args, &reply)
	r.mutex.Lock()

	if !isAnswered {
		return false
	}
	if r.seeTerm(reply.Term); r.term != args.Term {
		return false
	}

	if reply.Success {
		p.match = prev + len(entries)
		p.next = p.match + 1
		r.countCopies()
	} else {
		p.next = prev/2 + 1
	}
	return p.match < len(r.log)-1
}

func (r *Raft) servePeer(p *peer) {
	for range p.wake {
		r.mutex.Lock()
		if r.role == "candidate" && !r.votes[p] {
			r.askForVote(p)
		}
		for r.role == "leader" && r.replicate(p) {
		}
		r.mutex.Unlock()
	}
}

func (r *Raft) runTimer() {
	for {
		r.mutex.Lock()
		if r.role != "leader" && !time.Now().Before(r.deadline) {
			r.term, r.vote, r.role, r.votes = r.term+1, r.self, "candidate", map[*peer]bool{}
			r.save(len(r.log))
			r.awaitLeader()
			r.countVotes()
		}
		if r.role != "follower" {
			r.wakePeers()
		}

		pause := time.Until(r.deadline)
		if r.role == "leader" || pause > heartbeat {
			pause = heartbeat
		}
		r.mutex.Unlock()
		time.Sleep(pause)
	}
}

func (r *Raft) ServeHTTP(response http.ResponseWriter, request *http.Request) {
	value, err := io.ReadAll(request.Body)
	if err != nil {
		return
	}

	r.mutex.Lock()
	if r.role != "leader" {
		r.mutex.Unlock()
		response.WriteHeader(http.StatusMisdirectedRequest)
		return
	}

	term, applied := r.term, make(chan outcome, 1)
	r.waiting[len(r.log)] = append(r.waiting[len(r.log)], applied)
	r.propose(Entry{Key: request.URL.Path, Value: string(value), IsWrite: request.Method == "PUT"})
	r.mutex.Unlock()

	select {
	case <-request.Context().Done():
		response.WriteHeader(http.StatusGatewayTimeout)
	case result := <-applied:
		if result.term != term {
			response.WriteHeader(http.StatusGatewayTimeout)
		} else if !result.isFound {
			response.WriteHeader(http.StatusNotFound)
		} else {
			io.WriteString(response, result.value)
		}
	}
}

func main() {
	var config struct {
		Index  int
		Client string
		Nodes  []string
	}
	text, err := os.ReadFile(os.Args[1])
	check(err)
	check(json.Unmarshal(text, &config))
	rand.Seed(time.Now().UnixNano() + int64(config.Index))

	r := &Raft{self: config.Index, vote: nobody, log: []Entry{{}}, role: "follower",
		store: map[string]string{}, waiting: map[int][]chan outcome{}}
	r.load()
	r.awaitLeader()

	for index, address := range config.Nodes {
		if index != config.Index {
			r.peers = append(r.peers, &peer{address: address, wake: make(chan struct{}, 1)})
		}
	}

	listener, err := net.Listen("tcp", config.Nodes[config.Index])
	check(err)
	check(rpc.Register(r))
	go rpc.Accept(listener)
	for _, p := range r.peers {
		go r.servePeer(p)
	}

	go r.runTimer()
	check(http.ListenAndServe(config.Client, r))
}
