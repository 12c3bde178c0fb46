package console

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"
)

const (
	eventStream = "text/event-stream"
	// interval is the time between two events.
	interval = 2 * time.Second
)

// stream sends a page's content again and again, until the browser leaves or the login ends. The script applies the differences.
//
//	page    the new content
//	same    the content hasn't changed
//	stale   the control plane doesn't answer, so the browser keeps what it shows
//	end     the login has ended
func (c *console) stream(w http.ResponseWriter, r *http.Request, build builder) {
	w.Header().Set("Content-Type", eventStream)
	w.Header().Set("X-Accel-Buffering", "no") // or nginx would hold the events back
	control := http.NewResponseController(w)
	send := func(event, data string) bool {
		text, _ := json.Marshal(data) // a string always encodes
		// The deadline frees the stream of a browser that has stopped reading. Not every writer supports one.
		_ = control.SetWriteDeadline(time.Now().Add(2*timeout + interval))
		_, err := fmt.Fprintf(w, "event: %s\ndata: %s\n\n", event, text)
		return err == nil && control.Flush() == nil
	}
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for last := ""; ; {
		person, err := c.Person(r)
		if err != nil {
			send("end", err.Error())
			return
		}
		event, data := c.event(c.build(r, person, build), &last)
		if !send(event, data) || event == "end" {
			return
		}
		select {
		case <-r.Context().Done():
			return
		case <-ticker.C:
		}
	}
}

// event returns the event for a page. last is the content that the browser has.
func (c *console) event(p *page, last *string) (event, data string) {
	if p.Status >= http.StatusInternalServerError {
		return "stale", p.Title
	}
	if p.file != nil {
		return "end", "this address has no events"
	}
	body, err := p.render("live")
	if err != nil {
		c.Log.Error("the console can't show a page", "error", err)
		return "stale", "The console can't show this page"
	}
	if string(body) == *last {
		return "same", ""
	}
	*last = string(body)
	return "page", *last
}
