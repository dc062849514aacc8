package main

import (
	"runtime"
	"syscall"
	"time"
)

// cost is the CPU time of one call of Scheduler.SchedulePod, and its outcome.
type cost struct {
	Seconds float64 `json:"seconds"`
	Message string  `json:"message,omitempty"`
	sampled
}

// measure calls SchedulePod once. The time is the whole process's, so it needs a single worker.
func (o *oneRun) measure() *cost {
	runtime.GC()
	start := cpuTime()
	r, err := o.sched.SchedulePod(o.ctx, o.fw, newState(), o.qpi)
	c := &cost{Seconds: (cpuTime() - start).Seconds(), sampled: sampled{r.EvaluatedNodes, r.FeasibleNodes}}
	if err != nil {
		c.Message = err.Error()
	}
	return c
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
