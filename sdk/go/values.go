package envcli

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"time"
)

// Values is one immutable state of an environment. Printing or logging it shows no value.
type Values struct {
	// A function, because fmt prints the content of unexported fields without calling their methods.
	content  func() map[string]string
	revision int64
	frozen   bool
	age      time.Duration
}

func valuesOf(r *response) (Values, *Error) {
	var content map[string]string
	if json.Unmarshal(r.body, &content) != nil || content == nil || r.header.Get("ETag") == "" {
		return Values{}, malformed(r)
	}
	revision, _ := strconv.ParseInt(r.header.Get("X-Env-Cli-Revision"), 10, 64)
	return Values{func() map[string]string { return content }, revision, r.header.Get("X-Env-Cli-Frozen") == "true", r.age()}, nil
}

func (v Values) all() map[string]string {
	if v.content == nil {
		return nil
	}
	return v.content()
}

// Get returns the value of a variable, or "" if it does not exist.
func (v Values) Get(name string) string { return v.all()[name] }

// Lookup returns the value of a variable, and whether it exists.
func (v Values) Lookup(name string) (string, bool) {
	value, exists := v.all()[name]
	return value, exists
}

// Names returns the sorted names of all variables.
func (v Values) Names() []string { return slices.Sorted(maps.Keys(v.all())) }

// Map returns a copy of all variables, with their secrets.
func (v Values) Map() map[string]string { return maps.Clone(v.all()) }

// Revision returns the revision of the last change, or 0 if an agent does not know it.
func (v Values) Revision() int64 { return v.revision }

// Frozen reports whether the environment does not follow its sources, so that inherited values and templates can be outdated.
func (v Values) Frozen() bool { return v.frozen }

// Age returns how old the values were when they arrived. It is 0 unless an agent or a copy gets no updates.
func (v Values) Age() time.Duration { return v.age }

// warnIfFrozen does not quote the name, because a valid one has no special characters of a shell.
func (v Values) warnIfFrozen(name string) {
	if v.frozen {
		slog.Warn(name + " is frozen: it does not follow its sources, so its values can be outdated. To see why, run: env-cli check " + name)
	}
}

func (v Values) String() string {
	return fmt.Sprintf("Values(revision=%d, names=%v)", v.revision, v.Names())
}

func (v Values) changedSince(before Values) []string {
	names := slices.Concat(v.Names(), before.Names())
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		value, exists := v.Lookup(name)
		earlier, existed := before.Lookup(name)
		return value == earlier && exists == existed
	})
}
