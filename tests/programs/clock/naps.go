// SPDX-License-Identifier: MIT

// Prints "hour" after each hour. For each byte of its input it waits 200 times, and prints "naps".
package main

import (
	"os"
	"time"
)

func main() {
	go func() {
		for {
			time.Sleep(time.Hour)
			os.Stdout.WriteString("hour\n")
		}
	}()
	os.Stdout.WriteString("ready\n")
	for {
		if _, err := os.Stdin.Read(make([]byte, 1)); err != nil {
			return
		}
		for i := 0; i < 200; i++ {
			time.Sleep(time.Millisecond)
		}
		os.Stdout.WriteString("naps\n")
	}
}
