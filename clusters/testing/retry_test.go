// SPDX-License-Identifier: MIT

// Tests that a retry does not store a second order. Copy this file into your module, and run:
//
//	raftctl test --like etcd -- go test -p 1 -parallel 1 -count=1 ./...
//
// In your own tests, call your application instead of ask. It can use any driver, even one that
// discovers the nodes by itself, because faults apply to every connection to a node.
package shop

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

var servers = strings.Split(os.Getenv("RAFTCTL_ADDRESSES"), ",") // in the order n1, n2, n3
var current int

// ask sends a request to etcd, and retries it at the next node until it succeeds.
func ask(path string, request map[string][]byte) (reply struct{ Count string }) {
	body, _ := json.Marshal(request)
	for ; ; current = (current + 1) % len(servers) {
		response, err := http.Post(servers[current]+path, "application/json", bytes.NewReader(body))
		if err == nil {
			err = json.NewDecoder(response.Body).Decode(&reply)
			response.Body.Close()
		}
		if err == nil && response.StatusCode == http.StatusOK {
			return reply
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func raftctl(t *testing.T, args ...string) {
	t.Helper()
	if output, err := exec.Command("raftctl", args...).CombinedOutput(); err != nil {
		t.Fatalf("raftctl %v: %v\n%s", args, err, output)
	}
}

func restore(t *testing.T) {
	raftctl(t, "heal")
	raftctl(t, "start", "all")
	raftctl(t, "resume", "all")
	raftctl(t, "wait", "healthy")
}

func order(customer string) {
	ask("/v3/kv/put", map[string][]byte{"key": []byte(customer + "/1"), "value": []byte("pizza")})
}

func expectOneOrder(t *testing.T, customer string) {
	keys := map[string][]byte{"key": []byte(customer + "/"), "range_end": []byte(customer + "0")}
	orders := ask("/v3/kv/range", keys)
	if orders.Count != "1" {
		t.Fatalf("etcd has %q orders", orders.Count)
	}
}

func TestLostReply(t *testing.T) {
	defer restore(t)
	raftctl(t, "partition", "one-way", "all:app") // Requests arrive, but replies wait.
	done := make(chan bool)
	go func() { order("ann"); close(done) }()
	for exec.Command("raftctl", "get", "ann/1").Run() != nil {
		time.Sleep(100 * time.Millisecond)
	}
	raftctl(t, "heal", "--reset") // The reply is lost.
	<-done
	expectOneOrder(t, "ann")
}

// The test kills the node that the client uses, which `kill leader` would often miss.
func TestLostNode(t *testing.T) {
	defer restore(t)
	raftctl(t, "kill", fmt.Sprint("n", current+1))
	order("bob")
	expectOneOrder(t, "bob")
}
