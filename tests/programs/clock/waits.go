// SPDX-License-Identifier: MIT

// Waits for one second in several ways. A line for each: "ended", or "early" by its own clock.
package main

import (
	"fmt"
	"os/exec"
	"sync"
	"time"
)

func main() {
	ways := []func(){
		func() { time.Sleep(time.Second) },
		func() { <-time.After(time.Second) },
		func() {
			each := time.NewTicker(time.Second / 10)
			for i := 0; i < 10; i++ {
				<-each.C
			}
		},
		func() { _ = exec.Command("sleep", "1").Run() },
	}
	var all sync.WaitGroup
	for _, way := range ways {
		all.Add(1)
		go func(wait func()) {
			defer all.Done()
			start := time.Now()
			wait()
			if time.Since(start) < time.Second {
				fmt.Println("early")
			} else {
				fmt.Println("ended")
			}
		}(way)
	}
	all.Wait()
}
