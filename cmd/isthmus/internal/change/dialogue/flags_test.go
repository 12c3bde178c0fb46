package dialogue

import (
	"testing"

	"github.com/spf13/pflag"
)

func TestAnEmptyOptionStillAsksForAMirror(t *testing.T) {
	for flag, want := range map[string]bool{"--mirror-share=": true, "--mirror-group=": true, "--where=": true, "word": false} {
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		c := AddCopyFlags(flags)
		if err := flags.Parse([]string{flag}); err != nil || c.Wanted() != want {
			t.Errorf("%s asks for a mirror: %t, %v", flag, c.Wanted(), err)
		}
	}
}
