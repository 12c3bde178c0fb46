package server

import (
	"flag"
	"testing"
)

// TestMain runs more tests at once than there are processors, because most of them wait for the disk or for elections. The flag -parallel
// overrides this.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "8"); err != nil {
		panic(err)
	}
	m.Run()
}
