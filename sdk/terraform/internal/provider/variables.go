package provider

import (
	"context"
	"maps"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"

	"env-cli.invalid/sdk/terraform/internal/api"
	"env-cli.invalid/sdk/terraform/internal/owned"
)

type variablesResource struct{ owner }

type variablesModel struct {
	content
	Environment string `tfsdk:"environment"`
}

func (m variablesModel) place() (*content, string) { return &m.content, m.Environment }

func (m variablesModel) writeFrom(_ variablesModel, change owned.Change) api.Decision {
	return func(live api.Environment) ([]api.Object, error) {
		if !live.Exists() {
			return nil, api.NotFound(m.key(m.Environment))
		}
		return change.Operations(live)
	}
}

func (m variablesModel) deletion(live api.Environment) ([]api.Object, error) {
	return owned.Change{From: m.variables()}.Operations(live)
}

func (variablesResource) Metadata(_ context.Context, _ resource.MetadataRequest, resp *resource.MetadataResponse) {
	resp.TypeName = "envcli_variables"
}

func (variablesResource) Schema(_ context.Context, _ resource.SchemaRequest, resp *resource.SchemaResponse) {
	resp.Schema.Description = "Some variables of an existing environment."
	resp.Schema.Attributes = contentAttributes()
	resp.Schema.Attributes["environment"] = identifier("The name of the environment.")
}

func (r variablesResource) ModifyPlan(ctx context.Context, req resource.ModifyPlanRequest, resp *resource.ModifyPlanResponse) {
	r.checkPlan(ctx, req, resp)
	warnOfPlan[variablesModel](ctx, r.owner, req, resp)
}

func (r variablesResource) Create(ctx context.Context, req resource.CreateRequest, resp *resource.CreateResponse) {
	var plan variablesModel
	if diags := &resp.Diagnostics; load(ctx, req.Plan, &plan, diags) && r.apply(ctx, r.takeKept(plan), &plan, req.Config, diags) {
		diags.Append(resp.State.Set(ctx, plan)...)
	}
}

// takeKept returns the variables that a replaced object has left to this one.
func (r variablesResource) takeKept(plan variablesModel) owned.Set {
	plan.Namespace = r.namespace(plan.Namespace)
	l := r.lock(plan.key(plan.Environment))
	defer l.Unlock()
	kept := owned.Set{}
	for name := range plan.variables() {
		if variable, found := l.keptVariables[name]; found {
			kept[name] = variable
			delete(l.keptVariables, name)
		}
	}
	return kept
}

func (r variablesResource) Update(ctx context.Context, req resource.UpdateRequest, resp *resource.UpdateResponse) {
	var state, plan variablesModel
	diags := &resp.Diagnostics
	if load(ctx, req.State, &state, diags) && load(ctx, req.Plan, &plan, diags) && r.apply(ctx, state.variables(), &plan, req.Config, diags) {
		diags.Append(resp.State.Set(ctx, plan)...)
	}
}

func (r variablesResource) apply(ctx context.Context, known owned.Set, plan *variablesModel, config tfsdk.Config, diags *diag.Diagnostics) bool {
	plan.Namespace = r.namespace(plan.Namespace)
	change := owned.Change{From: known, To: plan.variables(), Secrets: secretsOf(ctx, config, diags)}
	ok := r.write(ctx, plan.key(plan.Environment), change, plan.writeFrom(variablesModel{}, change), diags)
	plan.setVariables(change.To)
	return ok
}

func (r variablesResource) Read(ctx context.Context, req resource.ReadRequest, resp *resource.ReadResponse) {
	var state variablesModel
	if !load(ctx, req.State, &state, &resp.Diagnostics) {
		return
	}
	if live, ok := r.refresh(ctx, state.Environment, &state.content, &resp.Diagnostics); ok && live.Exists() {
		resp.Diagnostics.Append(resp.State.Set(ctx, state)...)
	} else if ok {
		resp.State.RemoveResource(ctx)
	}
}

func (r variablesResource) Delete(ctx context.Context, req resource.DeleteRequest, resp *resource.DeleteResponse) {
	var state variablesModel
	diags := &resp.Diagnostics
	if !r.isKnown(diags) || !load(ctx, req.State, &state, diags) {
		return
	}
	var successor holding
	getPrivate(ctx, req.Private, successorKey, &successor, diags)
	key, removed, kept := state.key(state.Environment), state.variables(), owned.Set{}
	for _, name := range successor.Names {
		if variable, found := removed[name]; found {
			kept[name] = variable
			delete(removed, name)
		}
	}
	if change := (owned.Change{From: removed}); r.write(ctx, key, change, change.Operations, diags) {
		l := r.lock(key)
		defer l.Unlock()
		maps.Copy(l.keptVariables, kept.Unversioned())
	}
}

func (r variablesResource) ImportState(ctx context.Context, req resource.ImportStateRequest, resp *resource.ImportStateResponse) {
	if _, list, _ := strings.Cut(req.ID, ":"); list == "" {
		invalid(&resp.Diagnostics, "The id %q names no variables. Write ENVIRONMENT:NAME,NAME or ENVIRONMENT:*.", req.ID)
	} else if name, state, ok := r.imported(ctx, req.ID, &resp.Diagnostics); ok {
		resp.Diagnostics.Append(resp.State.Set(ctx, variablesModel{state, name})...)
	}
}
