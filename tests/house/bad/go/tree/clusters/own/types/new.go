package types

var count int = "three"
