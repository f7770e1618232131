// Package metrics leads the metrics of current raft and memberlist to Consul 1.14, which knows their library by its former name.
package metrics

import former "github.com/armon/go-metrics"

type Label = former.Label

var (
	AddSample              = former.AddSample
	AddSampleWithLabels    = former.AddSampleWithLabels
	IncrCounter            = former.IncrCounter
	IncrCounterWithLabels  = former.IncrCounterWithLabels
	MeasureSince           = former.MeasureSince
	MeasureSinceWithLabels = former.MeasureSinceWithLabels
	SetGauge               = former.SetGauge
	SetGaugeWithLabels     = former.SetGaugeWithLabels
)
