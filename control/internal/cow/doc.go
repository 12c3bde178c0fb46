// Package cow provides arrays and maps with cheap copy-on-write snapshots. One goroutine keeps changing an array while others
// read a View of it, or a Map while others read a copy.
//
// A View always shows the values from the moment it was taken, and reading it needs no lock. Taking one copies only a
// pointer per page.
//
//	Slab  a paged array of values of one size. The first change to a page after a View copies the page.
//	Pool  append-only blocks of values, each with one owner. Nothing is copied, and a freed block is reused once no
//	      view can read it.
//
// Only one goroutine may use a Slab or a Pool, while any number may read its views. Both keep freed memory for later
// values instead of releasing it.
package cow
