package a

func test(size int) {
	size = size
}
