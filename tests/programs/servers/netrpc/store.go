// SPDX-License-Identifier: MIT

// A single key-value server whose clients use net/rpc: directly on the first address, and through
// the HTTP handshake on the second.
//
//	store HOST:PORT HOST:PORT
//
// A key that begins with "error" is returned as an error. Each write is also printed.
package main

import (
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"net/rpc"
	"os"
	"strings"
	"sync"
)

type Store struct{ data sync.Map }

type Request struct {
	Key    string
	Value  []byte
	Client uint64
}

type Reply struct {
	Index  int
	Leader string
	Err    string
}

func (s *Store) Put(request *Request, reply *Reply) error {
	if strings.HasPrefix(request.Key, "error") || request.Client == 0 {
		return errors.New(request.Key)
	}

	fmt.Println("wrote", request.Key)
	s.data.Store(request.Key, request.Value)
	if request.Key != "unindexed" {
		reply.Index = 1
	}
	if request.Key == "hinted" {
		reply.Leader = "n1"
	}
	return nil
}

func (s *Store) Get(key string, value *[]byte) error {
	stored, isFound := s.data.Load(key)
	if !isFound {
		return errors.New("no such key")
	}

	*value = stored.([]byte)
	return nil
}

func listen(address string) net.Listener {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		log.Fatal(err)
	}
	return listener
}

func main() {
	if err := rpc.Register(&Store{}); err != nil {
		log.Fatal(err)
	}
	rpc.HandleHTTP()

	direct, tunnelled := listen(os.Args[1]), listen(os.Args[2])
	fmt.Println("became leader in term 1")
	go rpc.Accept(direct)
	log.Fatal(http.Serve(tunnelled, nil))
}
