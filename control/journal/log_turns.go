package journal

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// ErrReplaced means that another process has taken a later turn.
var ErrReplaced = errors.New("another control node has taken over")

// Turn says which process leads a Log, or is about to.
type Turn struct {
	Number    uint64   `json:"-"` // 0: nobody has led
	ClusterID string   `json:"cluster_id"`
	Nonce     string   `json:"nonce"` // different for each process
	Node      string   `json:"node"`
	Address   string   `json:"address"`          // where standbys reach it
	Agents    []string `json:"agents,omitempty"` // where agents reach it
	Taken     string   `json:"taken"`            // RFC 3339; only for people
	// Restored is the incarnation that a restore has started. Nobody leads this log again.
	Restored uint32 `json:"restored,omitempty"`
}

func (l *Log) turnKey(n uint64) string { return fmt.Sprintf("%s%016d", l.Turns, n) }

// NewestTurn returns the newest turn, which is known or a later one. If a restore has taken it, the error wraps ErrClosed.
func (l *Log) NewestTurn(ctx context.Context, known Turn) (Turn, error) {
	newest := known.Number
	for more := true; more; {
		var page []objstore.Info
		err := l.request(ctx, func(ctx context.Context) (err error) {
			page, more, err = l.Place.Store.List(ctx, l.Turns, l.turnKey(newest), 1000)
			return err
		})
		if err != nil {
			return known, fmt.Errorf("list %s: %w", l.Turns, err)
		}
		if len(page) == 0 {
			break
		}
		key := page[len(page)-1].Key
		if newest, err = strconv.ParseUint(strings.TrimPrefix(key, l.Turns), 10, 64); err != nil {
			return known, fmt.Errorf("%s is not a turn: %w", key, ErrDamaged)
		}
	}
	if newest == known.Number {
		return known, nil
	}
	t, err := l.readTurn(ctx, newest)
	if err == nil && t.Restored != 0 {
		err = fmt.Errorf("%w: the cluster was restored at %s as incarnation %d", ErrClosed, t.Taken, t.Restored)
	}
	if err != nil {
		return known, err
	}
	return t, nil
}

func (l *Log) readTurn(ctx context.Context, n uint64) (Turn, error) {
	var b []byte
	err := l.request(ctx, func(ctx context.Context) (err error) {
		b, err = l.Place.Store.GetRange(ctx, l.turnKey(n), 0, -1)
		return err
	})
	if err != nil {
		return Turn{}, err
	}
	t := Turn{Number: n}
	if err := json.Unmarshal(b, &t); err != nil {
		return Turn{}, fmt.Errorf("read %s: %w: %w", l.turnKey(n), ErrDamaged, err)
	}
	return t, nil
}

// takeTurn creates a turn. Its nonce tells whether an attempt without an answer has created it.
func (l *Log) takeTurn(ctx context.Context, t Turn) error {
	b, err := json.Marshal(t)
	if err != nil {
		return fmt.Errorf("encode a turn: %w", err)
	}
	err = l.request(ctx, func(ctx context.Context) error { return l.Place.put(ctx, l.turnKey(t.Number), [][]byte{b}) })
	if !errors.Is(err, objstore.ErrExists) {
		return err
	}
	there, err := l.readTurn(ctx, t.Number)
	if err == nil && there.Nonce != t.Nonce {
		return ErrReplaced
	}
	return err
}

// checkTurn returns nil if no turn followed the given one at some moment after the call.
func (l *Log) checkTurn(ctx context.Context, n uint64) error {
	key := l.turnKey(n + 1)
	return l.request(ctx, func(ctx context.Context) error {
		if !l.listTurns.Load() {
			_, err := l.Place.Store.GetRange(ctx, key, 0, -1)
			switch {
			case err == nil:
				return ErrReplaced
			case errors.Is(err, objstore.ErrNotFound):
				return nil
			case !errors.Is(err, objstore.ErrDenied):
				return err
			}
		}
		// S3 denies that a key is missing to a role that may list only its own folder. A list costs more.
		page, _, err := l.Place.Store.List(ctx, key, "", 1)
		if err != nil {
			return err
		}
		l.listTurns.Store(true)
		if len(page) > 0 {
			return ErrReplaced
		}
		return nil
	})
}
