package monitoring

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// dashboard is a page of rows.
type dashboard struct {
	name, question string
	variables      []variable // besides the data source and the cluster
	rows           []row
}

func (b dashboard) uid() string { return "isthmus-" + strings.ReplaceAll(b.name, " ", "-") }

// variable is a list at the top of a dashboard, with the values of a label.
type variable struct{ name, label, series string }

// row is a heading and its panels.
type row struct {
	title  string
	panels []panel
}

// Types of panels.
const (
	tile  = "stat"
	graph = "timeseries"
	table = "table"
)

// Units, as Grafana names them.
const (
	number    = "short"
	size      = "bytes"
	bandwidth = "Bps"
	seconds   = "s"
	perSecond = "ops"
	fraction  = "percentunit"
)

// panel shows some queries.
type panel struct {
	kind, title, unit string
	lines             []line
	colours           []step // of a tile; nil: it has no good or bad values
	empty             string // what it means that the queries find nothing; "": something is wrong
}

// line is a query. Its legend has {{label}} for the value of a label. In a table, these labels are the columns.
type line struct{ query, legend string }

// step is the colour of the values from a threshold on. The first step has no threshold.
type step struct {
	Color string   `json:"color"`
	Value *float64 `json:"value"`
}

func badFrom(v float64) []step  { return []step{{"green", nil}, {"red", &v}} }
func goodFrom(v float64) []step { return []step{{"red", nil}, {"green", &v}} }

type object = map[string]any

// gridWidth is the width of a dashboard in Grafana's units.
const gridWidth = 24

// source makes panels use the data source that the viewer has chosen, so that an import asks for none.
var source = object{"type": "prometheus", "uid": "${datasource}"}

// grafana returns a dashboard in Grafana's format.
func (d Definitions) grafana(b dashboard) ([]byte, error) {
	var faults []error
	variables := []object{{"type": "datasource", "name": "datasource", "label": "Data source", "query": "prometheus"}}
	for _, v := range append([]variable{{"cluster", "isthmus_cluster", `up{isthmus_cluster!=""}`}}, b.variables...) {
		// rate is only for the check, which accepts no bare counter.
		checked := v.series
		if strings.Contains(checked, "_total") {
			checked = "rate(" + checked + "[5m])"
		}
		_, err := d.check(checked, []string{v.label})
		faults = append(faults, err)
		variables = append(variables, object{
			"type": "query", "name": v.name, "label": strings.ToUpper(v.name[:1]) + v.name[1:], "datasource": source,
			"query": fmt.Sprintf("label_values(%s, %s)", v.series, v.label), "refresh": 2, "sort": 1, // 2: when the time range changes
		})
	}
	var panels []object
	y := 0
	add := func(p object, x, width, height int) {
		p["id"], p["gridPos"] = len(panels)+1, object{"x": x, "y": y, "w": width, "h": height}
		panels = append(panels, p)
	}
	for _, r := range b.rows {
		add(object{"type": "row", "title": r.title, "collapsed": false, "panels": []object{}}, 0, gridWidth, 1)
		y++
		perLine, height := 3, 8
		switch {
		case r.panels[0].kind == tile:
			perLine, height = 8, 4
		case len(r.panels) == 4:
			perLine = 2
		}
		for part := range slices.Chunk(r.panels, perLine) {
			for i, p := range part {
				o, err := d.panel(p)
				if err != nil {
					faults = append(faults, fmt.Errorf("dashboard %s, panel %q: %w", b.name, p.title, err))
				}
				left, right := i*gridWidth/len(part), (i+1)*gridWidth/len(part)
				add(o, left, right-left, height)
			}
			y += height
		}
	}
	var file bytes.Buffer
	out := json.NewEncoder(&file)
	out.SetEscapeHTML(false)
	out.SetIndent("", "  ")
	faults = append(faults, out.Encode(object{
		"uid": b.uid(), "title": "isthmus: " + b.name, "description": b.question, "tags": []string{"isthmus"},
		"schemaVersion": 39, "editable": true, "graphTooltip": 1, "refresh": "1m", "time": object{"from": "now-1h", "to": "now"},
		"templating": object{"list": variables}, "panels": panels,
		"links": []object{link("dashboards", "Dashboards", ""), link("link", "Runbooks", repository+Runbooks)},
	}))
	return file.Bytes(), errors.Join(faults...)
}

// link leads to the other dashboards, with the same variables and time, or to a page.
func link(kind, title, url string) object {
	inside, tags := url == "", []string{}
	if inside {
		tags = append(tags, "isthmus")
	}
	return object{
		"type": kind, "title": title, "url": url, "tags": tags, "icon": "doc", "tooltip": "",
		"asDropdown": false, "includeVars": inside, "keepTime": inside, "targetBlank": !inside,
	}
}

func (d Definitions) panel(p panel) (object, error) {
	var faults []error
	var targets []object
	var help []string
	for i, l := range p.lines {
		texts, err := d.check(l.query, LabelsIn(l.legend))
		faults = append(faults, err)
		for _, text := range texts {
			if !slices.Contains(help, text) {
				help = append(help, text)
			}
		}
		target := object{"refId": string(rune('A' + i)), "datasource": source, "expr": l.query, "legendFormat": l.legend}
		if p.kind != graph {
			target["instant"], target["range"] = true, false // a value that has ended must not linger
		}
		if p.kind == table {
			target["format"] = "table"
		}
		targets = append(targets, target)
	}
	defaults := object{"unit": p.unit}
	if p.empty != "" {
		defaults["noValue"] = p.empty
	}
	o := object{
		"type": p.kind, "title": p.title, "description": strings.Join(help, "\n\n"), "datasource": source, "targets": targets,
		"fieldConfig": object{"defaults": defaults, "overrides": []object{}},
	}
	switch p.kind {
	case tile:
		colourMode := "none"
		if p.colours != nil {
			colourMode, defaults["thresholds"] = "background", object{"mode": "absolute", "steps": p.colours}
		}
		o["options"] = object{"colorMode": colourMode, "graphMode": "none", "reduceOptions": object{"calcs": []string{"lastNotNull"}}}
	case graph:
		defaults["min"], defaults["color"], defaults["custom"] = 0, object{"mode": "palette-classic"}, object{"fillOpacity": 10, "showPoints": "never"}
		o["options"] = object{
			"legend":  object{"showLegend": true, "displayMode": "list", "placement": "bottom", "calcs": []string{}},
			"tooltip": object{"mode": "multi", "sort": "desc"},
		}
	case table:
		o["transformations"] = []object{{"id": "organize", "options": object{"excludeByName": object{"Time": true, "Value": true}}}}
	}
	return o, errors.Join(faults...)
}
