package mirror

import (
	"fmt"
	"io"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// setStoppedAside keeps the stopped mirrors of a source from holding up the others. It returns the mirrors to alter, and those that would
// need the change but can't get it. over returns a mirror's next settings, apart from the filter.
func setStoppedAside(talk io.Writer, all []*mirrorpb.Status, r mirrors.Refilter, over func(*mirrorpb.Settings) *mirrorpb.Settings, trim, history bool,
) (altered, stopped []*mirrorpb.Status) {
	for _, m := range all {
		was := m.GetMirror().GetSettings()
		switch next := over(was); {
		case m.GetMirror().GetState() != mirrorpb.State_STATE_STOPPED, trim && next.GetGroup() == was.GetGroup():
			altered = append(altered, m)
		case !history && proto.Equal(was, next) && r.Spares(m):
			fmt.Fprintf(talk, "mirror %s needs no change\n", m.GetTopic())
		default:
			stopped = append(stopped, m)
		}
	}
	return altered, stopped
}

// errStopped names the mirrors that were set aside. It is nil if there are none.
func errStopped(stopped []*mirrorpb.Status) error {
	if len(stopped) == 0 {
		return nil
	}
	var names []string
	for _, m := range stopped {
		names = append(names, m.GetTopic())
	}
	return fmt.Errorf("stopped mirrors stay as they are, with their records: %s (isthmus mirror alter %s --trim deletes those)",
		strings.Join(names, ", "), strings.Join(names, " "))
}
