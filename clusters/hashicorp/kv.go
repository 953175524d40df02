// SPDX-License-Identifier: MIT

// A key-value service on hashicorp/raft, and a template for testing a service on any Raft library.
// kv.yaml is its recipe. On Debian, build it with:
//
//	apt-get install golang-go golang-github-hashicorp-raft-boltdb-dev
//	GO111MODULE=off GOPATH=/usr/share/gocode go build kv.go
//
// By default the service avoids several known bugs of version 1.1.2. Its flags expose them:
// add one to the `run` line of kv.yaml, and search with `raftctl sim -f kv.yaml`. A long search can
// also find a race in the library itself, in which a node with a slow disk votes twice.
package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb"
)

var (
	self          = flag.String("id", "", "this node's ID")
	members       = flag.String("members", "", "all nodes, as ID=HOST:PORT,...")
	httpAddress   = flag.String("http", "", "the HOST:PORT for clients")
	join          = flag.Bool("join", false, "wait to be added to a cluster, instead of founding one")
	snapshotEvery = flag.Uint64("snapshot-every", 0,
		"take a snapshot after this many entries (exposes hashicorp/raft issue 697)")
	localReads = flag.Bool("local-reads", false,
		"read the local state after Barrier and VerifyLeader (can return stale values)")
	uncheckedApply = flag.Bool("unchecked-apply", false,
		"call Apply without checking the role (exposes hashicorp/raft issue 695)")
	repeatedTransfers = flag.Bool("repeated-transfers", false,
		"allow several leadership transfers in one term (exposes hashicorp/raft issue 696)")
)

const (
	databaseFile  = "raft.db"
	maxValueBytes = 1 << 20
	timeout       = 10 * time.Second
)

// A command is the content of a log entry. Without a value, it reads the key.
type command struct {
	Key   string
	Value *string `json:",omitempty"`
}

// state is everything that a snapshot contains.
type state struct {
	// Applied is the index of the last command. The state machine tracks it, because
	// Raft.AppliedIndex also counts entries that are still queued for the state machine.
	Applied uint64
	Values  map[string]string
}

// store is the state machine.
type store struct {
	mutex sync.Mutex
	state state
}

// Apply returns the key's value as a *string, which is nil if the key does not exist.
func (s *store) Apply(entry *raft.Log) interface{} {
	var c command
	check(json.Unmarshal(entry.Data, &c))

	s.mutex.Lock()
	defer s.mutex.Unlock()

	s.state.Applied = entry.Index
	if c.Value != nil {
		s.state.Values[c.Key] = *c.Value
	}
	return s.lookUp(c.Key)
}

// lookUp requires the mutex.
func (s *store) lookUp(key string) *string {
	if value, ok := s.state.Values[key]; ok {
		return &value
	}
	return nil
}

func (s *store) read(key string) *string {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.lookUp(key)
}

// digest returns the applied index and a hash of the state at that index. It must read both under
// one lock, or two correct replicas could report different digests for the same index.
func (s *store) digest() (uint64, string) {
	s.mutex.Lock()
	defer s.mutex.Unlock()

	values, err := json.Marshal(s.state.Values) // Marshal sorts the keys.
	check(err)
	sum := sha256.Sum256(values)
	return s.state.Applied, fmt.Sprintf("%x", sum[:8])
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()

	data, err := json.Marshal(s.state)
	return snapshot(data), err
}

func (s *store) Restore(reader io.ReadCloser) error {
	restored := state{Values: map[string]string{}}
	if err := json.NewDecoder(reader).Decode(&restored); err != nil {
		return err
	}

	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.state = restored
	return nil
}

type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := io.Copy(sink, bytes.NewReader(s)); err != nil {
		return err
	}
	return sink.Close()
}

func (snapshot) Release() {}

// service handles the requests of clients.
type service struct {
	raft  *raft.Raft
	store *store

	barrierTerm   atomic.Value // the term of the last completed Barrier
	transferMutex sync.Mutex
	transferTerm  string // the term of the last leadership transfer
}

// commit replicates a command, and returns the key's value after it was applied.
func (s *service) commit(c command) (*string, error) {
	// A leader that has just been deposed may still append a command, in its successor's term.
	if !*uncheckedApply && s.raft.State() != raft.Leader {
		return nil, raft.ErrNotLeader
	}

	data, err := json.Marshal(c)
	check(err)

	future := s.raft.Apply(data, timeout)
	if err := future.Error(); err != nil {
		return nil, err
	}
	return future.Response().(*string), nil
}

// get reads through the log. A local read can be stale, because VerifyLeader also counts replies to
// heartbeats that were sent before the read began.
func (s *service) get(key string) (*string, error) {
	if !*localReads {
		return s.commit(command{Key: key})
	}

	if s.raft.State() != raft.Leader {
		return nil, raft.ErrNotLeader
	}
	if err := s.awaitOwnTerm(); err != nil {
		return nil, err
	}
	if err := s.raft.VerifyLeader().Error(); err != nil {
		return nil, err
	}
	return s.store.read(key), nil
}

// awaitOwnTerm waits until a new leader has applied the entries of all earlier terms.
func (s *service) awaitOwnTerm() error {
	term := s.raft.Stats()["term"]
	if s.barrierTerm.Load() == term {
		return nil
	}

	if err := s.raft.Barrier(timeout).Error(); err != nil {
		return err
	}
	s.barrierTerm.Store(term)
	return nil
}

func (s *service) serveKey(w http.ResponseWriter, r *http.Request) {
	key := strings.TrimPrefix(r.URL.Path, "/kv/")
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxValueBytes))
	if err != nil || !utf8.Valid(body) || !utf8.ValidString(key) {
		http.Error(w, "expected a key and at most 1 MiB, in UTF-8", http.StatusBadRequest)
		return
	}

	var value *string
	if r.Method == http.MethodPut {
		text := string(body)
		value, err = s.commit(command{Key: key, Value: &text})
	} else {
		value, err = s.get(key)
	}

	switch {
	case err != nil:
		respondWithError(w, err)
	case value == nil:
		http.NotFound(w, r)
	default:
		fmt.Fprint(w, *value)
	}
}

func (s *service) serveStatus(w http.ResponseWriter, _ *http.Request) {
	applied, digest := s.store.digest()
	fmt.Fprintf(w, `{"applied": %d, "digest": %q}`, applied, digest)
}

func (s *service) serveSnapshot(w http.ResponseWriter, _ *http.Request) {
	if err := s.raft.Snapshot().Error(); err != nil {
		respondWithError(w, err)
	}
}

// mayTransfer allows one attempt in each term. If the target is unreachable, a second attempt can
// block forever, and the node then rejects all commands whenever it leads.
func (s *service) mayTransfer() bool {
	s.transferMutex.Lock()
	defer s.transferMutex.Unlock()

	previous := s.transferTerm
	s.transferTerm = s.raft.Stats()["term"]
	return *repeatedTransfers || s.transferTerm != previous
}

func (s *service) serveTransfer(w http.ResponseWriter, r *http.Request) {
	configuration := s.raft.GetConfiguration()
	if err := configuration.Error(); err != nil {
		respondWithError(w, err)
		return
	}

	target, ok := findServer(configuration.Configuration().Servers, r.FormValue("to"))
	switch {
	case !ok:
		http.Error(w, "unknown node", http.StatusBadRequest)
	case s.raft.State() != raft.Leader:
		respondWithError(w, raft.ErrNotLeader)
	case !s.mayTransfer():
		http.Error(w, "a transfer was already attempted in this term", http.StatusConflict)
	default:
		if err := s.raft.LeadershipTransferToServer(target.ID, target.Address).Error(); err != nil {
			respondWithError(w, err)
		}
	}
}

// serveMembers prints one line for each member, such as "n1 Voter".
func (s *service) serveMembers(w http.ResponseWriter, _ *http.Request) {
	configuration := s.raft.GetConfiguration()
	if err := configuration.Error(); err != nil {
		respondWithError(w, err)
		return
	}

	for _, server := range configuration.Configuration().Servers {
		fmt.Fprintln(w, server.ID, server.Suffrage)
	}
}

// serveChange makes a node a voter, a nonvoter or no member. Each change may be repeated.
func (s *service) serveChange(w http.ResponseWriter, r *http.Request) {
	id, address := raft.ServerID(r.FormValue("id")), raft.ServerAddress(r.FormValue("address"))

	var change raft.IndexFuture
	switch r.URL.Path {
	case "/members/add":
		change = s.raft.AddNonvoter(id, address, 0, timeout)
	case "/members/promote":
		change = s.raft.AddVoter(id, address, 0, timeout)
	case "/members/remove":
		change = s.raft.RemoveServer(id, 0, timeout)
	default:
		http.NotFound(w, r)
		return
	}

	if err := change.Error(); err != nil {
		respondWithError(w, err)
	}
}

// respondWithError uses the status 421 only if the request has certainly had no effect. After
// ErrLeadershipLost, for example, the next leader may still commit the command.
func respondWithError(w http.ResponseWriter, err error) {
	status := http.StatusInternalServerError
	if errors.Is(err, raft.ErrNotLeader) || errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		status = http.StatusMisdirectedRequest
	}
	http.Error(w, err.Error(), status)
}

func parseMembers(list string) (servers []raft.Server) {
	for _, member := range strings.Split(list, ",") {
		id, address, _ := strings.Cut(member, "=")
		server := raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(address)}
		servers = append(servers, server)
	}
	return servers
}

func findServer(servers []raft.Server, id string) (raft.Server, bool) {
	for _, server := range servers {
		if server.ID == raft.ServerID(id) && server.Address != "" {
			return server, true
		}
	}
	return raft.Server{}, false
}

// bootstrap creates the database under a temporary name. The library takes several writes to
// create it, and cannot recover from a crash between them.
func bootstrap(config *raft.Config, snapshots raft.SnapshotStore, transport raft.Transport,
	servers []raft.Server) {
	const draft = databaseFile + ".new"
	check(os.RemoveAll(draft))

	database, err := raftboltdb.NewBoltStore(draft)
	check(err)
	check(raft.BootstrapCluster(config, database, database, snapshots, transport,
		raft.Configuration{Servers: servers}))
	check(database.Close())
	check(os.Rename(draft, databaseFile))
}

func syncDirectory() {
	directory, err := os.Open(".")
	check(err)
	check(directory.Sync())
	check(directory.Close())
}

func newConfig() *raft.Config {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(*self)
	config.LogLevel = "INFO"

	if *snapshotEvery > 0 {
		config.SnapshotThreshold = *snapshotEvery
		config.SnapshotInterval = 100 * time.Millisecond // how often the threshold is checked
		config.TrailingLogs = *snapshotEvery
	}
	return config
}

func main() {
	flag.Parse()
	servers := parseMembers(*members)
	own, ok := findServer(servers, *self)
	if !ok || *httpAddress == "" {
		log.Fatal("-http is required, and -members must contain the node of -id")
	}

	config := newConfig()
	transport, err := raft.NewTCPTransport(string(own.Address), nil, 3, timeout, os.Stderr)
	check(err)
	snapshots, err := raft.NewFileSnapshotStore(".", 2, os.Stderr)
	check(err)

	if _, err := os.Stat(databaseFile); errors.Is(err, os.ErrNotExist) && !*join {
		bootstrap(config, snapshots, transport, servers)
	}
	syncDirectory()
	database, err := raftboltdb.NewBoltStore(databaseFile)
	check(err)

	s := &service{store: &store{state: state{Values: map[string]string{}}}}
	s.raft, err = raft.NewRaft(config, s.store, database, database, snapshots, transport)
	check(err)

	http.HandleFunc("/kv/", s.serveKey)
	http.HandleFunc("/status", s.serveStatus)
	http.HandleFunc("/snapshot", s.serveSnapshot)
	http.HandleFunc("/transfer", s.serveTransfer)
	http.HandleFunc("/members", s.serveMembers)
	http.HandleFunc("/members/", s.serveChange)
	log.Fatal(http.ListenAndServe(*httpAddress, nil))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
