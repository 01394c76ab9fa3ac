package provider

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"env-cli.invalid/sdk/terraform/internal/api"
	"env-cli.invalid/sdk/terraform/internal/owned"
)

// ledger is what the resources of one plan, or of one apply, know about each other in one environment.
type ledger struct {
	sync.Mutex
	// declared has the variables that a resource will own, and removed those that a resource has yet to remove.
	declared, removed map[string]bool
	// hasUnknownNames is true if the plan does not know all names that a resource will own.
	hasUnknownNames bool
	// The old object of a replacement leaves these to the new one.
	keptVariables   owned.Set
	keptEnvironment *environmentModel
}

// lock returns the ledger of an environment. The caller unlocks it.
func (c *connection) lock(key api.Key) *ledger {
	found, _ := c.ledgers.LoadOrStore(key, &ledger{declared: map[string]bool{}, removed: map[string]bool{}, keptVariables: owned.Set{}})
	l := found.(*ledger)
	l.Lock()
	return l
}

// refuseMoves refuses those of the names that one resource removes and another one declares.
func (l *ledger) refuseMoves(key api.Key, names []string) error {
	moved := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !l.declared[name] || !l.removed[name] })
	if len(moved) == 0 {
		return nil
	}
	return api.Refuse("VARIABLE_MOVED", "One resource would remove variables from %s that another one declares: %s. Nothing was written.",
		key.Name, shortList(moved))
}

// refuseHiddenMoves refuses all removals if another resource can turn out to declare the same names.
func (l *ledger) refuseHiddenMoves(key api.Key) error {
	if !l.hasUnknownNames || len(l.removed) == 0 {
		return nil
	}
	return api.Refuse("NAMES_UNKNOWN",
		"One resource would remove variables from %s, and the plan does not know whether the map of another one has them: %s. Nothing was written.",
		key.Name, shortList(slices.Sorted(maps.Keys(l.removed))))
}

// namesShownMax limits the variables that one message lists.
const namesShownMax = 10

func shortList(names []string) string {
	return strings.Join(names[:min(len(names), namesShownMax)], ", ")
}
