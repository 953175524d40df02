// SPDX-License-Identifier: MIT

// Package labrpc has the names of the lab's package, and no network.
package labrpc

type ClientEnd struct {
}

func (e *ClientEnd) Call(method string, args interface{}, reply interface{}) bool {
	return false
}
