package jobspec

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/bounds"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// The bounds of a job.
const (
	MaxName        = 128 // bytes of a name
	MaxDatacenters = 64
	MaxWorkflows   = 64
	MaxCores       = 1 << 16 // cores of a workflow, in each datacenter
	MinDuration    = time.Millisecond
	MaxDuration    = 31 * 24 * time.Hour // the maximum deadline, and the maximum of every wait
	// MaxBytes bounds a whole job, encoded. It has to fit into one message, with room for what a gate adds.
	MaxBytes = core.DefaultMessageLimit / 4 * 3
)

// Error is a mistake in a job's specification.
type Error struct {
	Field string // as a job file names it: "workflows[1].http.url"
	Text  string // the value, what is allowed and, where that helps, what to do
}

func (e *Error) Error() string { return e.Field + ": " + e.Text }

func errorAt(field, format string, args ...any) error {
	return &Error{Field: field, Text: fmt.Sprintf(format, args...)}
}

// Validate returns an *Error for the first mistake. Cheap checks come first, so that a job with far too many
// workflows is refused at once.
func Validate(spec *protocol.JobSpec) error {
	if n := len(spec.Workflows); n < 1 {
		return errorAt("workflows", "missing: a job has at least one")
	} else if n > MaxWorkflows {
		return errorAt("workflows", "%d of them: must be at most %d", n, MaxWorkflows)
	}
	if err := checkName("name", spec.Name); err != nil {
		return err
	}
	if err := checkDatacenters(spec.Datacenters); err != nil {
		return err
	}
	if err := checkSettings(spec); err != nil {
		return err
	}
	index := map[string]int{}
	for i := range spec.Workflows {
		w, at := &spec.Workflows[i], workflowField(i)
		if err := checkWorkflow(at, w); err != nil {
			return err
		}
		if _, taken := index[w.Name]; taken {
			return errorAt(at+".name", "%q: another workflow has that name", w.Name)
		}
		index[w.Name] = i
	}
	if err := checkSize(spec); err != nil {
		return err
	}
	order, err := newOrder(spec.Workflows, index)
	if err != nil {
		return err
	}
	if err := order.checkPlaceholders(); err != nil {
		return err
	}
	return checkDeadline(spec, order.duration())
}

func workflowField(i int) string { return fmt.Sprintf("workflows[%d]", i) }

func checkName(field, name string) error {
	if name == "" {
		return errorAt(field, "missing: must be 1 to %d bytes", MaxName)
	}
	if len(name) > MaxName {
		return errorAt(field, "%d bytes: must be 1 to %d", len(name), MaxName)
	}
	return nil
}

func checkDatacenters(names []string) error {
	if len(names) > MaxDatacenters {
		return errorAt("datacenters", "%d of them: must be at most %d", len(names), MaxDatacenters)
	}
	for i, name := range names {
		field := fmt.Sprintf("datacenters[%d]", i)
		if err := checkName(field, name); err != nil {
			return err
		}
		if slices.Contains(names[:i], name) {
			return errorAt(field, "%q: must be named only once", name)
		}
	}
	return nil
}

// checkSettings checks the settings of the job as a whole.
func checkSettings(spec *protocol.JobSpec) error {
	for _, f := range []struct {
		field string
		value time.Duration
	}{
		{"deadline", spec.Deadline}, {"result_wait", spec.ResultWait}, {"extension", spec.Extension},
		{"stuck", spec.Stuck}, {"queue_wait", spec.QueueWait},
	} {
		if f.value != 0 && (f.value < MinDuration || f.value > MaxDuration) {
			return errorAt(f.field, "%s: must be %s to %s", FormatDuration(f.value), FormatDuration(MinDuration),
				FormatDuration(MaxDuration))
		}
	}
	if spec.Priority > protocol.MaxPriority {
		return errorAt("priority", "%d: must be 0 to %d", spec.Priority, protocol.MaxPriority)
	}
	if spec.Extensions > protocol.MaxExtensions {
		return errorAt("extensions", "%d: must be 0 to %d", spec.Extensions, protocol.MaxExtensions)
	}
	if len(spec.Criteria) > protocol.MaxCriteria {
		return errorAt("thresholds", "%d bytes, with what is needed to judge them: must be at most %d",
			len(spec.Criteria), protocol.MaxCriteria)
	}
	if spec.WarmUp < 0 || spec.WarmUp > MaxDuration {
		return errorAt("warm_up", "%s: must be 0s to %s", FormatDuration(spec.WarmUp), FormatDuration(MaxDuration))
	}
	if !spec.LostWorkers.Known() {
		return errorAt("lost_workers", "policy %d: must be 0 to %d", spec.LostWorkers, protocol.LostFail)
	}
	if spec.Windows == (stats.Config{}) {
		return nil
	}
	return windowsError(spec.Windows.Validate())
}

// windowsError names the field of a window setting as a job file does.
func windowsError(err error) error {
	var wrong *bounds.Error
	if !errors.As(err, &wrong) {
		return err
	}
	key := "windows." + strings.ReplaceAll(wrong.Field, " ", "_")
	return errorAt(key, "%s: must be %s to %s", wrong.Value, wrong.Min, wrong.Max)
}

func checkWorkflow(at string, w *protocol.WorkflowSpec) error {
	if err := checkName(at+".name", w.Name); err != nil {
		return err
	}
	if err := checkName(at+".engine", w.Engine); err != nil {
		return err
	}
	if w.Cores < 1 || w.Cores > MaxCores {
		return errorAt(at+".cores", "%d: must be 1 to %d", w.Cores, MaxCores)
	}
	if err := checkTags(at+".tags", w.Tags); err != nil {
		return err
	}
	if len(w.After) > MaxWorkflows {
		return errorAt(at+".after", "%d workflows: must be at most %d", len(w.After), MaxWorkflows)
	}
	// A plan is split over datacenters, and again over workers.
	if maxShares := load.MaxShares - 2; len(w.Plan.Shares) > maxShares {
		return errorAt(at+".shares", "split %d times: must be at most %d", len(w.Plan.Shares), maxShares)
	}
	if w.Plan.Changed() {
		return errorAt(at+".changes", "%d: only a workflow that runs can be changed", len(w.Plan.Changes))
	}
	if err := w.Plan.Validate(); err != nil {
		return planError(at, err)
	}
	if err := checkIteration(at, w); err != nil {
		return err
	}
	return checkTarget(at, &w.Target)
}

func checkTarget(at string, t *load.Target) error {
	for _, p := range t.Provide {
		if CountedValue(p.Name) {
			return errorAt(at+".provide."+p.Name, "every workflow provides this name, as a number of requests: "+
				"choose another")
		}
	}
	if err := t.Validate(); err != nil {
		return targetError(at, t, err)
	}
	return nil
}

// planError converts a plan's error to the key names of a job file. For example, "rate.count" becomes "rate".
func planError(at string, err error) error {
	var field *load.FieldError
	if !errors.As(err, &field) {
		return errorAt(at, "%v", err)
	}
	key, _, _ := strings.Cut(field.Field, ".")
	return errorAt(at+"."+key, "%s: must be %s", field.Value, field.Want)
}

// targetError names the field as a job file does: a target is written under http and provide.
func targetError(at string, t *load.Target, err error) error {
	var field *load.FieldError
	if !errors.As(err, &field) {
		return errorAt(at+".http", "%v", err)
	}
	key, name := cmp.Or(field.List, field.Field), field.Entry
	if group, _, _ := strings.Cut(key, "."); slices.Contains([]string{"checks", "values", "data", "steps"}, group) {
		return errorAt(at+"."+key, "%s: must be %s", field.Value, field.Want)
	}
	switch key {
	case "header":
		return errorAt(at+".http.headers."+name, "%s: must be %s", field.Value, field.Want)
	case "provide", "provide.name":
		key = at + ".provide"
		if i := slices.IndexFunc(t.Provide, func(p load.Provide) bool { return p.Name == name }); i >= 0 {
			key += "." + name
		}
		return errorAt(key, "%s: must be %s", field.Value, field.Want)
	}
	return errorAt(at+".http."+key, "%s: must be %s", field.Value, field.Want)
}

// checkSize refuses a job at the first workflow that makes it longer than MaxBytes.
func checkSize(spec *protocol.JobSpec) error {
	size := 0
	for i := range spec.Workflows {
		size += len(wire.Marshal(&spec.Workflows[i]))
		if size > MaxBytes {
			return errorAt("workflows", "the job is longer than %d bytes: shorten the bodies or data "+
				"files, or split the job", MaxBytes)
		}
	}
	return nil
}

// checkDeadline refuses a deadline that the load cannot meet even with all extensions, and a load that is too long for
// a gate's default deadline.
func checkDeadline(spec *protocol.JobSpec, load time.Duration) error {
	if spec.Deadline == 0 {
		if longest := MaxDuration - 24*time.Hour; load > longest {
			return errorAt("workflows", "those that wait for each other take %s: must be at most %s without a deadline",
				FormatDuration(load), FormatDuration(longest))
		}
		return nil
	}
	latest := spec.Deadline
	for granted := range spec.Extensions {
		latest += Extension(spec.Extension, granted)
	}
	if latest <= load {
		return errorAt("deadline", "%s: must be longer than the load, which takes %s", FormatDuration(spec.Deadline),
			FormatDuration(load))
	}
	return nil
}

const (
	defaultExtension = 30 * time.Second
	minExtension     = time.Second
)

// Extension returns the length of the next extension of a deadline that was already extended granted times. The first
// extension is first, or 30 s if that is 0. Each later extension is half as long, but at least 1 s.
func Extension(first time.Duration, granted uint32) time.Duration {
	if first == 0 {
		first = defaultExtension
	}
	return max(first>>granted, minExtension)
}

// CountedValue reports whether name is one of the values that every completed workflow provides: how many of its
// requests were sent, succeeded and failed.
func CountedValue(name string) bool { return name == "sent" || name == "ok" || name == "failed" }
