package provider

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"env-cli.invalid/sdk/terraform/internal/api"
)

// holding has the variables of a state or a plan. Unknown parts are empty.
type holding struct {
	Key       api.Key
	Names     []string
	isPartial bool
}

func (o owner) holdingOf(ctx context.Context, object tfsdk.Config, diags *diag.Diagnostics) (h holding) {
	if object.Raw.IsNull() {
		return h
	}
	var name, namespace types.String
	diags.Append(object.GetAttribute(ctx, path.Root(o.nameAttribute), &name)...)
	diags.Append(object.GetAttribute(ctx, path.Root("namespace"), &namespace)...)
	if name.IsUnknown() || namespace.IsUnknown() {
		return holding{isPartial: true}
	}
	h.Key = api.Key{Namespace: namespace.ValueString(), Name: name.ValueString()}
	for _, argument := range variableArguments {
		elements, isKnown := mapArgument(ctx, object, argument, diags)
		h.Names = slices.AppendSeq(h.Names, maps.Keys(elements))
		h.isPartial = h.isPartial || !isKnown
	}
	slices.Sort(h.Names)
	return h
}

// without returns the names that other does not have in the same environment.
func (h holding) without(other holding) []string {
	return slices.DeleteFunc(slices.Clone(h.Names), func(name string) bool {
		_, found := slices.BinarySearch(other.Names, name)
		return found && h.Key == other.Key
	})
}

// checkMoves refuses a plan in which a variable or an environment passes to another resource. The apply would be too late:
// Terraform runs the removal also if the addition fails.
func (o owner) checkMoves(ctx context.Context, req resource.ModifyPlanRequest, resp *resource.ModifyPlanResponse) {
	diags := &resp.Diagnostics
	before, after := o.holdingOf(ctx, tfsdk.Config(req.State), diags), o.holdingOf(ctx, tfsdk.Config(resp.Plan), diags)
	if !req.State.Raw.IsNull() {
		setPrivate(ctx, resp, earlierKey, before)
	} else if getPrivate(ctx, req.Private, earlierKey, &before, diags) && before.Key == after.Key {
		setPrivate(ctx, resp, successorKey, after)
	}
	if removed := before.without(after); !after.isPartial && len(removed) > 0 {
		failed(o.planRemoval(before.Key, removed), diags)
	}
	if after.Key.Name != "" {
		// A replacement gets a second call for its new object.
		failed(o.planOwnership(ctx, before, after, req.State.Raw.IsNull() || before.Key == after.Key), diags)
	}
}

func (o owner) planRemoval(key api.Key, names []string) error {
	l := o.lock(key)
	defer l.Unlock()
	for _, name := range names {
		l.removed[name] = true
	}
	return cmp.Or(l.refuseMoves(key, names), l.refuseHiddenMoves(key))
}

func (o owner) planOwnership(ctx context.Context, before, after holding, checksCluster bool) error {
	l := o.lock(after.Key)
	for _, name := range after.Names {
		l.declared[name] = true
	}
	err := l.refuseMoves(after.Key, after.Names)
	if after.isPartial {
		l.hasUnknownNames = true
		err = cmp.Or(err, l.refuseHiddenMoves(after.Key))
	}
	added := slices.DeleteFunc(after.without(before), func(name string) bool { return l.keptVariables[name].Kind != 0 })
	isReplacement := o.ownsEnvironment() && l.keptEnvironment != nil
	l.Unlock()
	creates := o.ownsEnvironment() && before.Key != after.Key
	if err != nil || !checksCluster || isReplacement || !creates && len(added) == 0 {
		return err
	}
	// After a failure, nothing seems to exist. The same apply can still create the cluster or the grant, and the write checks again.
	live, _ := o.cluster.Get(ctx, after.Key, api.Selection{})
	if creates && live.Exists() {
		return api.EnvironmentExists(after.Key.Name)
	}
	isAbsent := func(name string) bool { return live.Own(name) == nil }
	if added = slices.DeleteFunc(added, isAbsent); len(added) > 0 {
		return api.VariableExists(after.Key.Name, added[0], slices.DeleteFunc(after.Names, isAbsent), before.Key.Name == "")
	}
	return nil
}
