package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func newDelete() *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use: "delete NAME [NAME]...", Short: "Delete mirrors and their records, and leave their sources as they are", Args: cobra.MinimumNArgs(1),
		Long: `delete deletes the topics of mirrors. A * in a name matches anything. Shares and grants stay. A mirror that isthmus topic undelete
brings back has its records, but doesn't follow its source again. It needs admin, or own for the share of the mirror or of its source.

Until a deleted mirror is purged, its objects stay in the bucket, where the roles of its readers still reach them. To take a topic from a
partner, use isthmus revoke GROUP --topic TOPIC instead: that also removes the grant, purges the mirror and closes the role.

For a mirror that was promoted or has failed over, it only ends the watch for late records at Kafka. The topic stays.`,
		Example: "  isthmus mirror delete copy\n  isthmus mirror delete '*-us'",
	}
	cmd.Flags().BoolVar(&force, "force", false, "end the watch after a failover, although records need schemas that haven't arrived")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		chosen, err := mirrors.Select(ctx, o, args)
		if err != nil {
			return err
		}
		all := mirrortext.OfAll(chosen)
		if err := checkSchemasArrived(all); err != nil && !force {
			return err
		}
		// A mirror of a mirror is younger, and must go first.
		slices.SortStableFunc(all, func(a, b mirrortext.Mirror) int { return b.Created.Compare(a.Created) })
		deleted, unwatched, rows := []string{}, []string{}, [][]any{}
		var gone []mirrortext.Mirror
		for _, m := range all {
			if err = mirrors.Change(o, &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Delete{Delete: m.Topic}}); err != nil {
				err = fmt.Errorf("delete mirror %s: %w", m.Topic, err)
				break
			}
			if m.State == mirrortext.Promoted {
				unwatched, rows = append(unwatched, m.Topic), append(rows, []any{"topic " + m.Topic + " stays, and its former source is no longer watched"})
				continue
			}
			gone, deleted, rows = append(gone, m), append(deleted, m.Topic), append(rows, []any{"deleted mirror " + m.Topic})
		}
		if len(rows) == 0 {
			return err
		}
		defer noteRemains(o, gone)
		return errors.Join(err, o.Print(map[string]any{"deleted": deleted, "unwatched": unwatched}, "", rows))
	})
}

// checkSchemasArrived refuses to end the watch after a failover too early. Appended records may name schemas that only the source has,
// and an agent with the role mirror can add them only to a mirror.
func checkSchemasArrived(all []mirrortext.Mirror) error {
	for _, m := range all {
		if m.FailedOver && len(m.MissingSchemas) > 0 {
			return fmt.Errorf("nothing was changed: records in %s need schemas that haven't arrived: %s. Agents copy them only during the watch, so "+
				"try again in a few seconds, or see isthmus status (--force ends it anyway)", m.Topic, words.Some(m.MissingSchemas))
		}
	}
	return nil
}

// noteRemains says what stays of deleted mirrors. They are deleted, so an error only costs the notes.
func noteRemains(o *cli.Operator, gone []mirrortext.Mirror) {
	if len(gone) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout)
	defer cancel()
	c, err := reading.Of(ctx, o.Client, reading.Reach, reading.Rights)
	var deleted []client.DeletedTopic
	if err == nil {
		deleted, err = o.Client.DeletedTopics(ctx)
	}
	if err != nil {
		o.Note("cannot tell what stays at the bucket: %v", err)
		return
	}
	known, rights := c.Reach, c.Rights
	var notes []string
	for _, m := range gone {
		at := slices.IndexFunc(deleted, func(d client.DeletedTopic) bool { return d.Name == m.Topic })
		size := overview.Size(m.Bytes)
		switch {
		case at >= 0:
			notes = append(notes, fmt.Sprintf("%s can be restored until %s", m.Topic, words.Minute(deleted[at].Until)))
			if m.Bytes > 0 {
				notes = append(notes, fmt.Sprintf("its %s stay at the bucket until then. This erases them within about an hour: isthmus topic delete %s --now --id %s", size, m.Topic, deleted[at].ID))
			}
		case !rights.SeesAll() && !rights.Decides(m.Share): // an owner of the source doesn't see the deleted topics of that share
			notes = append(notes, fmt.Sprintf("an admin can restore %s, by default for a day. Its records stay at the bucket until then", m.Topic))
		case m.Bytes > 0: // the cluster keeps no deleted topics
			notes = append(notes, fmt.Sprintf("the %s of %s stay at the bucket for about an hour", size, m.Topic))
		}
		notes = append(notes, remainingReaders(known, m)...)
	}
	o.NoteTexts(notes)
}

// remainingReaders names the groups that still reach the objects of a deleted mirror or keep a grant for it, apart from those that copy or maintain it.
func remainingReaders(known *reach.Map, m mirrortext.Mirror) (notes []string) {
	for _, w := range known.Ways("", m.Share, m.Topic) {
		if w.Mirrored || w.Maintains || w.Group == m.Group {
			continue
		}
		g, granted := known.Longest(client.AccessGrant{Group: w.Group, Share: m.Share, Access: controlpb.RoleFetch, Topic: m.Topic})
		namesIt := granted && g.Topic == m.Topic && !g.Prefix
		if w.By == reach.Agents && namesIt {
			notes = append(notes, fmt.Sprintf("group %s keeps its grant. This takes the topic away: isthmus revoke %[1]s --topic %s", w.Group, m.Topic))
		}
		if w.By != reach.Bucket {
			continue
		}
		text := fmt.Sprintf("group %s can still read %s at the bucket", w.Group, m.Share)
		switch {
		case w.Command != "":
			text += ". This closes its role: " + w.Command
		case !namesIt:
			text += fmt.Sprintf(". This takes the whole share away: isthmus revoke %s --share %s", w.Group, m.Share)
		}
		notes = append(notes, text)
	}
	return notes
}
