package provider

import (
	"context"
	"fmt"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	envcli "env-cli.invalid/sdk/go"
	"env-cli.invalid/sdk/terraform/internal/api"
	"env-cli.invalid/sdk/terraform/internal/owned"
)

// owner is the common part of the resources that own variables.
type owner struct {
	*connection
	// nameAttribute is the argument with the name of the environment.
	nameAttribute string
}

func (o owner) ownsEnvironment() bool { return o.nameAttribute == "name" }

// refresh reads an environment, and updates the variables in state.
func (o owner) refresh(ctx context.Context, name string, state *content, diags *diag.Diagnostics) (live api.Environment, ok bool) {
	if !o.isKnown(diags) {
		return live, false
	}
	known := state.variables()
	live, err := o.cluster.Get(ctx, state.key(name), api.Selection{})
	if failed(err, diags) {
		return live, false
	}
	if err = o.revealTemplates(ctx, state.key(name), known, live); envcli.Reason(err) == "ACCESS_DENIED" {
		diags.AddWarning("Secret templates were not compared", fmt.Sprintf(
			"In %s, these templates or their parts have changed: %s. To compare their text, plan with the right reveal.",
			name, strings.Join(known.Undecided(live), ", ")))
	} else if failed(err, diags) {
		return live, false
	}
	o.warnOfReturns(ctx, state.key(name), known, live, diags)
	state.setVariables(known.Refreshed(live))
	return live, true
}

// revealTemplates adds the texts of undecided templates to live.
func (o owner) revealTemplates(ctx context.Context, key api.Key, known owned.Set, live api.Environment) error {
	names := known.Undecided(live)
	if len(names) == 0 {
		return nil
	}
	revealed, err := o.cluster.Get(ctx, key, api.Selection{Variables: names, Reveal: true})
	for _, name := range names {
		if variable := revealed.Find(name); variable != nil {
			*live.Find(name) = *variable
		}
	}
	return err
}

// write makes one conditional write, and stores the new revisions in change.To.
func (o owner) write(ctx context.Context, key api.Key, change owned.Change, decide api.Decision, diags *diag.Diagnostics) bool {
	touched := owned.Set{}
	for name, known := range change.From {
		if change.Touches(name) {
			touched[name] = known
		}
	}
	// A resource whose names the plan did not know can have declared a variable since.
	l, removed := o.lock(key), change.Removed()
	defer l.Unlock()
	for _, name := range removed {
		l.removed[name] = true
	}
	if failed(l.refuseMoves(key, removed), diags) {
		return false
	}
	written, err := o.cluster.Change(ctx, key, func(live api.Environment) ([]api.Object, error) {
		if err := o.revealTemplates(ctx, key, touched, live); err != nil {
			return nil, err
		}
		return decide(live)
	})
	if failed(err, diags) {
		return false
	}
	for _, name := range removed {
		delete(l.removed, name)
	}
	if frozen := written.Dependents.Frozen; frozen > 0 {
		diags.AddWarning("Dependents are frozen", fmt.Sprintf("The change of %s froze %d of its dependents. See 'env-cli check'.", key.Name, frozen))
	}
	if len(change.To) > 0 {
		o.recordRevisions(ctx, key, change, written.Revision)
	}
	return true
}

func (o owner) recordRevisions(ctx context.Context, key api.Key, change owned.Change, revision int64) {
	// A variable that already had its value keeps an earlier revision. A failure of this read must not fail the write: at worst,
	// the next plan writes such a secret again.
	after, _ := o.cluster.Get(ctx, key, api.Selection{Revision: revision})
	for name, variable := range change.To {
		switch live := after.Own(name); {
		case !change.Touches(name):
			// A change since the plan must still appear as drift.
			variable.Revision = change.From[name].Revision
		case live != nil:
			variable.Revision = live.Revision
		default:
			variable.Revision = revision
		}
		change.To[name] = variable
	}
}

// imported returns the name and the content for the id [NAMESPACE@]ENVIRONMENT[:VARIABLE,…]. The list * selects all own variables.
func (o owner) imported(ctx context.Context, id string, diags *diag.Diagnostics) (name string, state content, ok bool) {
	if !o.isKnown(diags) {
		return name, state, false
	}
	qualified, list, _ := strings.Cut(id, ":")
	state.Namespace, name = o.qualified(qualified)
	live, err := o.cluster.Get(ctx, state.key(name), api.Selection{})
	if err == nil && !live.Exists() {
		err = api.NotFound(state.key(name))
	}
	if failed(err, diags) {
		return name, state, false
	}
	set := owned.Set{}
	names := strings.Fields(strings.ReplaceAll(list, ",", " "))
	if list == everything {
		names = set.Foreign(live)
	}
	for _, variable := range names {
		if live.Own(variable) == nil {
			diags.AddError("VARIABLE_NOT_FOUND", fmt.Sprintf("%s has no own variable %s. Remove it from the id.", name, variable))
		}
		set[variable] = owned.Variable{}
	}
	state.setVariables(set.Refreshed(live))
	return name, state, !diags.HasError()
}
