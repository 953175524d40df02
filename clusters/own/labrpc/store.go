// SPDX-License-Identifier: MIT

package labrpc

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"reflect"
	"sync"
	"time"
)

const (
	lineMax      = 1500000 // bytes of a message that raftctl carries
	snapshotMax  = 1 << 20 // A larger one would not fit into a message as base64.
	snapshotMark = "raftctl snapshot "
	delayMax     = 40 * time.Millisecond
)

// tester says what the tester of this lab does.
type tester struct {
	isStrict      bool // It refuses an index that is applied again, if there are snapshots.
	asksToInstall bool // It calls CondInstallSnapshot.
}

// store is a key-value store on top of Raft: read, write and cas go through Start(), and are
// answered when applyCh brings them back. It reports what it applies, so that raftctl compares it.
type store struct {
	node *node
	tester
	isSlow bool

	// Only the goroutine of run uses these three.
	now         content
	hasSnapshot bool // Raft has shown that it uses snapshots
	// The indexes of messages without a command: no-ops, or notices about entries that come later.
	invalid map[int]bool

	waiting map[string]client // by the id in the command
	indexes map[string]*indexes
	mu      sync.Mutex // for the two above
}

// content is what a snapshot holds.
type content struct {
	Index  int    // the last one that was applied
	Digest uint64 // of all commands up to Index; 0 = there was none
	Values object
}

// indexes are those of a command of this node; nil = not known yet.
type indexes struct{ started, applied *int }

type client struct {
	name    string
	request object
}

func (s *store) open(n *node, like tester) {
	s.node, s.tester = n, like
	s.now.Values, s.waiting = object{}, map[string]client{}
	s.invalid, s.indexes = map[int]bool{}, map[string]*indexes{}
}

// ---- Clients

func (s *store) request(from client) {
	kind := from.request["type"]
	if kind != "read" && kind != "write" && kind != "cas" {
		s.answer(from, failure(10, "this node does not know %v", kind))
		return
	}
	// The command is a string, like those of the lab's tests: labgob needs no Register for it.
	id := fmt.Sprintf("%s-%x", s.node.name, randomNumber())
	command := toJSON(object{"id": id, "request": from.request})
	if len(toJSON(command)) > lineMax-4096 {
		s.answer(from, failure(12, "the value does not fit into a message of %d bytes", lineMax))
		return
	}
	s.mu.Lock()
	s.waiting[id], s.indexes[id] = from, &indexes{}
	s.mu.Unlock()
	<-s.node.ready
	raft := s.node.raft.(interface {
		Start(interface{}) (int, int, bool)
	})
	if index, _, isLeader := raft.Start(command); isLeader {
		s.compareIndexes(id, func(known *indexes) { known.started = &index })
		return
	}
	s.mu.Lock()
	delete(s.indexes, id)
	s.mu.Unlock()
	s.answer(s.takeClient(id), failure(11, "%s is not the leader", s.node.name))
}

// compareIndexes ends the program where the lab's tester fails. A command may be applied before
// Start returns.
func (s *store) compareIndexes(id string, note func(*indexes)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.indexes[id]
	if known == nil {
		return
	}
	if note(known); known.started == nil || known.applied == nil {
		return
	}
	if *known.started != *known.applied {
		logger.Fatalf("Start() returned index %d, but applyCh brought its command with index %d",
			*known.started, *known.applied)
	}
	delete(s.indexes, id)
}

func (s *store) takeClient(id string) client {
	s.mu.Lock()
	defer s.mu.Unlock()
	to := s.waiting[id]
	delete(s.waiting, id)
	return to
}

func (s *store) answer(to client, body object) {
	if to.name != "" {
		s.node.send(to.name, object{"in_reply_to": to.request["msg_id"]}, body)
	}
}

func failure(code int, format string, values ...interface{}) object {
	return object{"type": "error", "code": code, "text": fmt.Sprintf(format, values...)}
}

func (s *store) execute(request object) object {
	key := toJSON(request["key"])
	value, exists := s.now.Values[key]
	switch {
	case request["type"] == "write":
		s.now.Values[key] = request["value"]
		return object{"type": "write_ok"}
	case !exists:
		return failure(20, "the key %s does not exist", key)
	case request["type"] == "read":
		return object{"type": "read_ok", "value": value}
	case !reflect.DeepEqual(value, request["from"]):
		return failure(22, "the value is %v", value)
	}
	s.now.Values[key] = request["to"]
	return object{"type": "cas_ok"}
}

// ---- applyCh

func (s *store) run(applyCh reflect.Value, snapshotEvery int) {
	for {
		value, isOpen := applyCh.Recv()
		if !isOpen {
			return
		}
		s.delay(4)
		m := structFields(reflect.Indirect(value))
		index := toInt(m["CommandIndex"])
		// Until 2020 each solution had its own way to send a snapshot on applyCh.
		hasSnapshots := m["SnapshotValid"].IsValid()
		if !hasSnapshots {
			s.node.skip("no snapshot is taken: ApplyMsg has no field SnapshotValid")
		}
		switch {
		case isTrue(m["SnapshotValid"]):
			s.takeSnapshot(toInt(m["SnapshotTerm"]), toInt(m["SnapshotIndex"]), m["Snapshot"].Bytes())
		case isTrue(m["CommandValid"]):
			for s.now.Index+1 < index && s.invalid[s.now.Index+1] { // entries of Raft itself
				s.apply(s.now.Index+1, reflect.Value{})
			}
			isDue := hasSnapshots && index > 0 && (index+1)%snapshotEvery == 0
			if s.apply(index, m["Command"]) && isDue {
				s.delay(2)
				s.makeSnapshot()
			}
		case !m["CommandValid"].IsValid() && !isTrue(m["UseSnapshot"]): // ApplyMsg of 2017
			s.apply(toInt(m["Index"]), m["Command"])
		case index > s.now.Index:
			s.invalid[index] = true
		}
	}
}

// delay lets a slow service sleep in one of so many calls. In virtual time its work takes no time,
// so nothing else could happen between two messages of applyCh, or before a call of Snapshot.
func (s *store) delay(calls int64) {
	if s.isSlow && randomNumber()%calls == 0 {
		time.Sleep(time.Duration(randomNumber()) % delayMax)
	}
}

// apply returns false for an index that was applied before.
func (s *store) apply(index int, command reflect.Value) bool {
	text := describe(command)
	var ours struct {
		ID      string
		Request object
	}
	isOurs := parse([]byte(text), &ours) == nil && ours.Request != nil
	report := object{"index": index, "after": s.now.Index, "command": fmt.Sprintf("%.200s", text)}
	if isOurs {
		report["command"] = fmt.Sprintf("%.200s", summarize(ours.Request))
	}
	// Index 0 is the empty entry at the start of most logs, or the first command of a log without it.
	isFirst := index == 0 && isOurs && s.now.Digest == 0
	if index <= s.now.Index && !isFirst {
		if s.isStrict && s.hasSnapshot && index > 0 {
			s.tell(report, false)
		}
		return false
	}
	delete(s.invalid, index)
	hash := fnv.New64a()
	fmt.Fprint(hash, s.now.Digest, " ", text)
	s.now.Index, s.now.Digest = index, hash.Sum64()>>12+1 // JSON is exact up to 2^53.
	if !isFirst {
		s.tell(report, true)
	}
	if isOurs {
		s.compareIndexes(ours.ID, func(known *indexes) { known.applied = &index })
		answer := s.execute(ours.Request)
		s.answer(s.takeClient(ours.ID), answer)
	}
	return true
}

func (s *store) tell(report object, hasDigest bool) {
	if hasDigest {
		report["digest"] = s.now.Digest
	}
	s.node.send("raftctl", object{"type": "applied"}, report)
}

// describe returns the same text for the same command on each node.
func describe(command reflect.Value) string {
	if !command.IsValid() {
		return "null"
	}
	if text, isText := command.Interface().(string); isText {
		return text
	}
	return toJSON(encode(command, nil))
}

// summarize returns a request in the words of raftctl, such as `put "colour" "green"`.
func summarize(request object) string {
	text := map[interface{}]string{"read": "get", "write": "put", "cas": "cas"}[request["type"]]
	for _, name := range []string{"key", "value", "from", "to"} {
		if value, exists := request[name]; exists {
			text += " " + toJSON(value)
		}
	}
	return text
}

// ---- Snapshots

// awaitMake returns false if Make has not returned in time: it may itself wait to send on applyCh.
func (s *store) awaitMake(method string) bool {
	select {
	case <-s.node.ready:
		return true
	case <-time.After(time.Second):
		s.node.skip("a call of " + method + " was left out: Make() had not returned")
		return false
	}
}

func (s *store) makeSnapshot() {
	if !s.awaitMake("Snapshot") {
		return
	}
	snapshot := s.node.findSnapshot()
	if snapshot == nil {
		return
	}
	data := snapshotMark + toJSON(s.now)
	if len(data) > snapshotMax {
		s.node.skip("no snapshot is taken while the store has more than 1 MiB")
		return
	}
	snapshot(s.now.Index, []byte(data))
	if len(s.node.disk.persister.ReadSnapshot()) > 0 { // The Snapshot of the skeleton does nothing.
		s.hasSnapshot = true
		s.node.send("raftctl", object{"type": "snapshot_taken"}, object{"index": s.now.Index})
	}
}

// mayInstall calls CondInstallSnapshot, if the tester of this lab does.
func (s *store) mayInstall(term, index int, data []byte) bool {
	const name = "CondInstallSnapshot"
	if !s.asksToInstall || !s.awaitMake(name) {
		return true
	}
	if ask := s.node.findMethod(name, term, index, data); ask != nil {
		results := ask(term, index, data)
		return len(results) == 0 || results[0].Kind() != reflect.Bool || results[0].Bool()
	}
	if reflect.ValueOf(s.node.raft).MethodByName(name).IsValid() {
		s.node.skip(name + " is not called: it does not take (int, int, []byte)")
	}
	return true
}

// takeSnapshot handles a snapshot on applyCh. It ends the program where the lab's tester fails.
func (s *store) takeSnapshot(term, index int, data []byte) {
	if len(data) == 0 && index <= 0 { // Raft has started without a snapshot.
		return
	}
	if !s.mayInstall(term, index, data) {
		return
	}
	saved, isValid := readSnapshot(data)
	if !isValid {
		logger.Fatalf("applyCh: the snapshot for index %d has %d bytes that Snapshot() never got",
			index, len(data))
	}
	if s.isStrict && saved.Index != index {
		logger.Fatalf("applyCh: SnapshotIndex is %d, but this snapshot was made at index %d",
			index, saved.Index)
	}
	s.install(saved)
}

func (s *store) install(saved content) {
	s.now, s.hasSnapshot = saved, true
	s.tell(object{"index": saved.Index, "snapshot": true}, true)
}

// readSnapshot also finds a snapshot that Raft has stored together with fields of its own.
func readSnapshot(data []byte) (saved content, isValid bool) {
	start := bytes.Index(data, []byte(snapshotMark))
	isValid = start >= 0 && parse(data[start+len(snapshotMark):], &saved) == nil
	return saved, isValid
}

func isTrue(field reflect.Value) bool {
	return field.Kind() == reflect.Bool && field.Bool()
}

func toInt(field reflect.Value) int {
	if !field.IsValid() {
		return 0
	}
	return int(field.Convert(reflect.TypeOf(0)).Int())
}
