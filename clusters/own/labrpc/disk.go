// SPDX-License-Identifier: MIT

package labrpc

import (
	"bytes"
	"encoding/gob"
	"os"
	"path/filepath"
)

// disk keeps a copy of the persister's content in a file. A Raft that persists nothing has no file.
type disk struct {
	path      string
	persister persister
	saved     state
}

type persister interface {
	ReadRaftState() []byte
	ReadSnapshot() []byte
}

type state struct {
	Raft, Snapshot []byte
}

// open fills an empty persister from the file.
func (d *disk) open(path string, empty interface{}) {
	usual, isUsual := empty.(persister)
	if !isUsual {
		logger.Fatal("raftctl needs the lab's Persister: ReadRaftState() []byte, ReadSnapshot() []byte")
	}
	d.path, d.persister = path, usual
	file, err := os.Open(path)
	if os.IsNotExist(err) {
		return
	}
	check(err)
	defer file.Close()
	check(gob.NewDecoder(file).Decode(&d.saved))
	raft, snapshot := clone(d.saved.Raft), clone(d.saved.Snapshot)
	switch p := empty.(type) {
	case interface{ Save(_, _ []byte) }:
		p.Save(raft, snapshot)
	case interface{ SaveStateAndSnapshot(_, _ []byte) }: // until 2022
		p.SaveStateAndSnapshot(raft, snapshot)
	default: // 2017
		p.(interface{ SaveRaftState([]byte) }).SaveRaftState(raft)
	}
}

// read returns a state and a snapshot that the persister had at the same time.
func (d *disk) read() state {
	for {
		snapshot, raft := d.persister.ReadSnapshot(), d.persister.ReadRaftState()
		if bytes.Equal(snapshot, d.persister.ReadSnapshot()) {
			return state{raft, snapshot}
		}
	}
}

// save replaces the file in one step if the persister has changed.
func (d *disk) save() {
	if d.persister == nil {
		return
	}
	now := d.read()
	if bytes.Equal(now.Raft, d.saved.Raft) && bytes.Equal(now.Snapshot, d.saved.Snapshot) {
		return
	}
	d.saved = state{clone(now.Raft), clone(now.Snapshot)} // Old persisters return their own slices.
	file, err := os.Create(d.path + ".new")
	check(err)
	check(gob.NewEncoder(file).Encode(d.saved))
	syncAndClose(file)
	check(os.Rename(d.path+".new", d.path))
	folder, err := os.Open(filepath.Dir(d.path))
	check(err)
	syncAndClose(folder)
}

func syncAndClose(file *os.File) {
	check(file.Sync())
	check(file.Close())
}

func clone(data []byte) []byte {
	return append([]byte(nil), data...)
}
