// SPDX-License-Identifier: MIT

// Package labrpc runs a solution of MIT's Raft lab (6.5840, earlier 6.824) as a node of raftctl. It
// does what the lab's tester does: it calls Make, carries each Call as a line of JSON, reads
// applyCh and asks for snapshots. build.sh puts it together with your Raft.
//
// It uses reflection, because the types of the lab differ from year to year. Some years declare
// go 1.15 in go.mod, so there is no "any" here.
package labrpc

import (
	"bufio"
	random "crypto/rand"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"log"
	"math/rand"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"time"
	"unicode"
)

type object = map[string]interface{}

// Call waits for twice the last round trip, within these limits. The lab's network gives up after
// 0 to 7 s.
const (
	patienceMin = time.Second
	patienceMax = 7 * time.Second
)

// Call waits in parts, so that a jump of the clock ends only one of them. sim starts elections with
// such jumps, and an answer must be able to arrive in a later term.
const patienceParts = 4

// Further calls to a peer are lost while so many wait for its answer. Else a program that calls
// faster than the machine can carry the messages would get all answers too late.
const waitingMax = 256

// sources is a checksum that build.sh sets and later looks for in the program. Run must use it.
var sources string

// logger is not the standard one, and does not use os.Stderr: a solution may silence both.
var logger = log.New(os.NewFile(2, "stderr"), "", log.LstdFlags)

type node struct {
	name  string
	peers map[string]bool

	ready   chan struct{} // closed when Make has returned and the two below are set
	raft    interface{}
	methods map[string]reflect.Value // by the type of their message

	calls      map[int64]*call          // requests to other nodes, by msg_id
	roundTrips map[string]time.Duration // the last one of each peer
	waiting    map[string]int           // the number of calls that wait for each peer
	lastID     int64
	mu         sync.Mutex // for the four above

	out   *os.File
	disk  disk
	outMu sync.Mutex // for the two above

	store   store
	skipped sync.Map // the texts that skip has sent
}

type call struct {
	sent   time.Time
	answer chan object
}

// Run is the whole main function. It writes messages to the descriptor output.
func Run(makeRaft interface{}, output int, like tester) {
	rand.Seed(randomNumber()) // Before Go 1.20 all nodes would get the same timeouts.
	n := &node{
		out:        os.NewFile(uintptr(output), sources),
		peers:      map[string]bool{},
		ready:      make(chan struct{}),
		calls:      map[int64]*call{},
		roundTrips: map[string]time.Duration{},
		waiting:    map[string]int{},
		lastID:     randomNumber() % 1e9, // A late answer to an earlier process fits no call.
	}
	n.store.open(n, like)
	input := bufio.NewReader(os.Stdin)
	for {
		line, err := input.ReadBytes('\n')
		if err != nil {
			return
		}
		var m struct {
			Src  string
			Body object
		}
		switch err = parse(line, &m); {
		case err != nil:
			logger.Printf("this is not a message: %s", line)
		case m.Body["in_reply_to"] != nil:
			n.takeAnswer(m.Src, m.Body)
		case n.peers[m.Src]:
			go n.serve(m.Src, m.Body)
		case m.Body["type"] == "init":
			n.start(reflect.ValueOf(makeRaft), m.Src, line)
		default:
			go n.store.request(client{m.Src, m.Body})
		}
	}
}

// start answers init first, because Make may call other nodes and wait for them.
func (n *node) start(makeRaft reflect.Value, from string, line []byte) {
	var init struct {
		Body struct {
			MsgID         int64    `json:"msg_id"`
			NodeID        string   `json:"node_id"`
			NodeIDs       []string `json:"node_ids"`
			DataDir       string   `json:"data_dir"`
			SnapshotEvery int      `json:"snapshot_every"`
			Service       string   `json:"service"`
		}
	}
	init.Body.SnapshotEvery = 10 // as in the lab's tester
	check(parse(line, &init))
	n.name = init.Body.NodeID
	t := makeRaft.Type()
	if t.NumIn() != 4 || t.NumOut() != 1 {
		logger.Fatal("raftctl calls Make(peers, me, persister, applyCh), but your Make differs")
	}
	me := 0
	ends := reflect.MakeSlice(t.In(0), 0, 0)
	for i, name := range init.Body.NodeIDs {
		name := name
		n.peers[name] = true
		end := reflect.New(t.In(0).Elem().Elem())
		end.Elem().FieldByName("Raftctl").Set(reflect.ValueOf(
			func(method string, args, reply interface{}) bool { return n.call(name, method, args, reply) }))
		ends = reflect.Append(ends, end)
		if name == n.name {
			me = i
		}
	}
	persister := reflect.New(t.In(2).Elem())
	n.disk.open(filepath.Join(init.Body.DataDir, n.name+".state"), persister.Interface())
	saved, hasSnapshot := readSnapshot(n.disk.saved.Snapshot)
	n.send(from, object{"type": "init_ok", "in_reply_to": init.Body.MsgID}, nil)
	if hasSnapshot { // as the lab's tester does
		n.store.install(saved)
	}

	applyCh := reflect.MakeChan(reflect.ChanOf(reflect.BothDir, t.In(3).Elem()), 0)
	n.store.isSlow = init.Body.Service == "slow"
	go n.store.run(applyCh, init.Body.SnapshotEvery)
	go n.keepSaving()
	go func() {
		late := time.AfterFunc(3*time.Second, func() {
			logger.Print("Make() has not returned after 3 s")
		})
		parameters := []reflect.Value{ends, reflect.ValueOf(me), persister, applyCh}
		n.raft = makeRaft.Call(parameters)[0].Interface()
		late.Stop()
		n.methods = findHandlers(reflect.ValueOf(n.raft))
		close(n.ready)
		n.findSnapshot() // A short run makes no snapshot, but must show that the method is missing.
		n.watchState()
	}()
}

// skip tells the user, once, that a step of the lab's tester is left out.
func (n *node) skip(text string) {
	if _, isTold := n.skipped.LoadOrStore(text, true); !isTold {
		n.send("raftctl", object{"type": "lab_skipped"}, object{"text": text})
	}
}

// findMethod returns a function that calls a method of Raft, or nil if there is no method for
// arguments like these. The types may have other names, and the method may have any results.
func (n *node) findMethod(name string, like ...interface{}) func(...interface{}) []reflect.Value {
	method := reflect.ValueOf(n.raft).MethodByName(name)
	if !method.IsValid() || method.Type().NumIn() != len(like) {
		return nil
	}
	for i, value := range like {
		if !reflect.TypeOf(value).ConvertibleTo(method.Type().In(i)) {
			return nil
		}
	}
	return func(values ...interface{}) []reflect.Value {
		arguments := make([]reflect.Value, len(values))
		for i, value := range values {
			arguments[i] = reflect.ValueOf(value).Convert(method.Type().In(i))
		}
		return method.Call(arguments)
	}
}

func (n *node) findSnapshot() func(...interface{}) []reflect.Value {
	snapshot := n.findMethod("Snapshot", 0, []byte{})
	if snapshot == nil {
		n.skip("no snapshot is taken: Raft has no method Snapshot(int, []byte)")
	}
	return snapshot
}

// watchState reports each change of what GetState returns. It asks twice, because a solution may
// read its term and its role one after the other.
func (n *node) watchState() {
	raft, exists := n.raft.(interface{ GetState() (int, bool) })
	if !exists {
		n.skip("GetState is not checked: Raft has no method GetState() (int, bool)")
		return
	}
	for toldTerm, toldLeads := -1, true; ; {
		time.Sleep(200 * time.Millisecond)
		term, leads := raft.GetState()
		if term == toldTerm && leads == toldLeads {
			continue
		}
		if termAgain, leadsAgain := raft.GetState(); term == termAgain && leads == leadsAgain {
			toldTerm, toldLeads = term, leads
			n.send("raftctl", object{"type": "lab_state"}, object{"in": term, "leads": leads})
		}
	}
}

// findHandlers returns the methods that look like RequestVote(args *.., reply *..).
func findHandlers(raft reflect.Value) map[string]reflect.Value {
	methods := map[string]reflect.Value{}
	for i := 0; i < raft.NumMethod(); i++ {
		t := raft.Method(i).Type()
		if t.NumIn() == 2 && t.NumOut() == 0 && t.In(1).Kind() == reflect.Ptr {
			methods[snakeCase(raft.Type().Method(i).Name)] = raft.Method(i)
		}
	}
	return methods
}

// call sends a request such as "Raft.RequestVote" and waits for the answer. It returns false if
// there is none.
func (n *node) call(to, method string, args, reply interface{}) bool {
	if n.countWaiting(to, 1) > waitingMax {
		n.countWaiting(to, -1)
		time.Sleep(patienceMin)
		return false
	}
	defer n.countWaiting(to, -1)
	fields := encodeFields(args)
	c := &call{time.Now(), make(chan object, 1)}
	n.mu.Lock()
	n.lastID++
	id := n.lastID
	n.calls[id] = c
	patience := 2 * n.roundTrips[to]
	n.mu.Unlock()
	time.AfterFunc(patienceMax, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		if n.calls[id] != nil {
			delete(n.calls, id)
			close(c.answer)
		}
	})
	if patience < patienceMin {
		patience = patienceMin
	}

	kind := snakeCase(method[strings.LastIndex(method, ".")+1:])
	n.send(to, object{"type": kind, "msg_id": id}, fields)
	for i := 0; i < patienceParts; i++ {
		timer := time.NewTimer(patience / patienceParts)
		select {
		case body := <-c.answer:
			timer.Stop()
			if body != nil {
				decodeFields(body, reflect.ValueOf(reply))
			}
			return body != nil
		case <-timer.C:
		}
	}
	return false
}

func (n *node) countWaiting(peer string, change int) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.waiting[peer] += change
	return n.waiting[peer]
}

func (n *node) takeAnswer(from string, body object) {
	number, _ := body["in_reply_to"].(json.Number)
	id, _ := number.Int64()
	n.mu.Lock()
	defer n.mu.Unlock()
	if c := n.calls[id]; c != nil {
		delete(n.calls, id)
		n.roundTrips[from] = time.Since(c.sent)
		c.answer <- body
	}
}

// serve runs the handler of a request from another node.
func (n *node) serve(from string, body object) {
	<-n.ready
	kind := fmt.Sprint(body["type"])
	method, exists := n.methods[kind]
	if !exists {
		n.skip("a call of " + kind + " is lost: Raft has no such method (args, *reply)")
		return
	}
	args, reply := reflect.New(method.Type().In(0)), reflect.New(method.Type().In(1).Elem())
	decodeFields(body, args)
	method.Call([]reflect.Value{args.Elem(), reply})
	fields := encodeFields(reply.Interface())
	n.send(from, object{"type": kind + "_res", "in_reply_to": body["msg_id"]}, fields)
}

// send writes a message whose body has the keys of head and fields. What the persister has is on
// the disk before: no node may forget what it has told others.
func (n *node) send(dest string, head, fields object) {
	body := toJSON(head)
	if len(fields) > 0 {
		body = body[:len(body)-1] + "," + toJSON(fields)[1:]
	}
	n.outMu.Lock()
	defer n.outMu.Unlock()
	n.disk.save()
	fmt.Fprintf(n.out, "{\"src\":%q,\"dest\":%q,\"body\":%s}\n", n.name, dest, body)
}

// keepSaving stores what Raft persists after its last message.
func (n *node) keepSaving() {
	for range time.Tick(20 * time.Millisecond) {
		n.outMu.Lock()
		n.disk.save()
		n.outMu.Unlock()
	}
}

// snakeCase makes request_vote of RequestVote.
func snakeCase(name string) string {
	var result strings.Builder
	for i, letter := range name {
		if unicode.IsUpper(letter) && i > 0 {
			result.WriteByte('_')
		}
		result.WriteRune(unicode.ToLower(letter))
	}
	return result.String()
}

// randomNumber does not use math/rand, which the solution may seed.
func randomNumber() int64 {
	var number uint64
	check(binary.Read(random.Reader, binary.BigEndian, &number))
	return int64(number >> 1)
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
