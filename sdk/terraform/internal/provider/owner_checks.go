package provider

import (
	"context"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"env-cli.invalid/sdk/terraform/internal/api"
	"env-cli.invalid/sdk/terraform/internal/owned"
)

var variableArguments = []string{"values", "templates", "secret_versions"}

// ValidateConfig skips unknown values. Terraform calls it again when they are known.
func (owner) ValidateConfig(ctx context.Context, req resource.ValidateConfigRequest, resp *resource.ValidateConfigResponse) {
	diags := &resp.Diagnostics
	refuseBlanks(req.Config, diags)
	definedIn := map[string]string{}
	for _, argument := range variableArguments {
		elements, _ := mapArgument(ctx, req.Config, argument, diags)
		for name, value := range elements {
			if other, found := definedIn[name]; found {
				invalid(diags, "%s is in %s and in %s. Remove one of them.", name, other, argument)
			}
			if argument == "templates" && value.Equal(types.StringValue(owned.HiddenText)) {
				invalid(diags, "The template %s is the placeholder %s. Write its text.", name, owned.HiddenText)
			}
			definedIn[name] = argument
		}
	}
	secrets, knowsSecrets := mapArgument(ctx, req.Config, "secrets_wo", diags)
	versions, knowsVersions := mapArgument(ctx, req.Config, "secret_versions", diags)
	for name := range secrets {
		if knowsVersions && (versions[name] == nil || versions[name].Equal(types.Int64Value(0))) {
			invalid(diags, "%s is in secrets_wo, but would never be written. Give it a number above 0 in secret_versions.", name)
		}
	}
	for name, value := range versions {
		if version := value.(types.Int64).ValueInt64(); version < 0 || version > 0 && knowsSecrets && secrets[name] == nil {
			invalid(diags, "%s has the version %d. Use a number above 0 with a value in secrets_wo, or 0 to keep the present value.", name, version)
		}
	}
}

func (o owner) checkPlan(ctx context.Context, req resource.ModifyPlanRequest, resp *resource.ModifyPlanResponse) {
	o.planNamespace(ctx, req, resp)
	if o.cluster != nil && !resp.Diagnostics.HasError() {
		o.checkMoves(ctx, req, resp)
	}
	if req.Plan.Raw.IsNull() || req.Plan.Raw.Equal(req.State.Raw) {
		return
	}
	if req.State.Raw.IsNull() {
		requireSecrets(ctx, req.Config, &resp.Diagnostics)
	}
	if o.cluster != nil {
		o.requirePlain(ctx, req, &resp.Diagnostics)
	}
}

// requireSecrets stops the replacement of a resource before it deletes secrets that it cannot write again.
func requireSecrets(ctx context.Context, config tfsdk.Config, diags *diag.Diagnostics) {
	secrets, knowsSecrets := mapArgument(ctx, config, "secrets_wo", diags)
	versions, _ := mapArgument(ctx, config, "secret_versions", diags)
	for name, version := range versions {
		value, _ := secrets[name].(types.String)
		if version.Equal(types.Int64Value(0)) || knowsSecrets && !value.IsUnknown() && value.ValueString() == "" {
			diags.AddError("SECRET_MISSING", "A new or replaced resource needs the value of "+name+". Pass it in secrets_wo, or import the variable.")
		}
	}
}

// requirePlain refuses a plain value for a secret before a plan shows that value.
func (o owner) requirePlain(ctx context.Context, req resource.ModifyPlanRequest, diags *diag.Diagnostics) {
	var name, namespace, givenNamespace types.String
	var values types.Map
	var parents types.List
	diags.Append(req.Plan.GetAttribute(ctx, path.Root(o.nameAttribute), &name)...)
	diags.Append(req.Plan.GetAttribute(ctx, path.Root("namespace"), &namespace)...)
	diags.Append(req.Config.GetAttribute(ctx, path.Root("namespace"), &givenNamespace)...)
	diags.Append(req.Plan.GetAttribute(ctx, path.Root("values"), &values)...)
	if _, hasParents := req.Plan.Schema.GetAttributes()["parents"]; hasParents {
		diags.Append(req.Plan.GetAttribute(ctx, path.Root("parents"), &parents)...)
	}
	unchecked := values.Elements()
	for _, origin := range slices.Backward(append(parents.Elements(), name)) {
		if len(unchecked) == 0 || origin.IsUnknown() || givenNamespace.IsUnknown() {
			return
		}
		key := api.Key{Namespace: o.namespace(namespace).ValueString(), Name: origin.(types.String).ValueString()}
		live, err := o.cluster.Get(ctx, key, api.Selection{})
		if err != nil {
			// The same apply can still create the cluster or the grant. The write checks the environment again.
			return
		}
		for variable := range unchecked {
			if live.Find(variable) != nil {
				failed(owned.RequirePlain(variable, live), diags)
				delete(unchecked, variable)
			}
		}
	}
}
