package own

func added(size int) int {
	size = size
	return old(size)
}
