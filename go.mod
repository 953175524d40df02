// This file keeps `go test ./...` out of this directory if it is a submodule of a Go project.
module raftctl

go 1.19
