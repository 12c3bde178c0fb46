package standby

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"
)

type metrics struct {
	bytes   prometheus.Counter
	objects *prometheus.CounterVec
}

func newMetrics() *metrics {
	m := &metrics{
		bytes: prometheus.NewCounter(prometheus.CounterOpts{Name: "isthmus_standby_copied_bytes_total", Help: "Bytes of segments and other files that were copied."}),
		objects: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "isthmus_standby_objects_total", Help: "Objects that were copied, deleted, or found damaged in the active bucket and copied as they are.",
		}, []string{"result"}),
	}
	for _, result := range []string{"copied", "deleted", "damaged"} {
		m.objects.WithLabelValues(result)
	}
	return m
}

// Register registers the metrics of a process.
func (p *Process) Register(r prometheus.Registerer) error {
	lag := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "isthmus_standby_lag_seconds", Help: "Time since the copy last had all that the active bucket's journal had, or since the process started.",
	}, func() float64 { return p.lag().Seconds() })
	faults := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "isthmus_standby_faults", Help: "Reasons for which the copy doesn't advance, or lacks something.",
	}, func() float64 { return float64(len(p.Faults())) })
	return errors.Join(r.Register(p.m.bytes), r.Register(p.m.objects), r.Register(lag), r.Register(faults))
}
