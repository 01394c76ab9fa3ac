package provider

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"

	envcli "env-cli.invalid/sdk/go"
	"env-cli.invalid/sdk/terraform/internal/api"
	"env-cli.invalid/sdk/terraform/internal/owned"
)

// content has the attributes that envcli_environment and envcli_variables share.
type content struct {
	Namespace      types.String      `tfsdk:"namespace"`
	Values         map[string]string `tfsdk:"values"`
	Templates      map[string]string `tfsdk:"templates"`
	SecretVersions map[string]int64  `tfsdk:"secret_versions"`
	Revisions      types.Map         `tfsdk:"revisions"`
	// Secrets is nil in each plan and state. See secretsOf.
	Secrets map[string]string `tfsdk:"secrets_wo"`
}

func contentAttributes() map[string]schema.Attribute {
	return map[string]schema.Attribute{
		"namespace": namespaceAttribute,
		"values":    schema.MapAttribute{Optional: true, ElementType: types.StringType, Description: "Plain variables. The state contains them."},
		"templates": schema.MapAttribute{Optional: true, ElementType: types.StringType, Description: "Variables with references, which the cluster resolves."},
		"secrets_wo": schema.MapAttribute{
			Optional: true, WriteOnly: true, Sensitive: true, ElementType: types.StringType,
			Description: "The values of secrets. Pass ephemeral values, because a saved plan contains all others.",
		},
		"secret_versions": schema.MapAttribute{
			Optional: true, ElementType: types.Int64Type,
			Description: "A number for each secret. A new number writes the value. 0 keeps the value that the cluster has.",
		},
		"revisions": schema.MapAttribute{Computed: true, ElementType: types.Int64Type, Description: "The revision that last changed each variable."},
	}
}

func (c *content) key(name string) api.Key {
	return api.Key{Namespace: c.Namespace.ValueString(), Name: name}
}

func (c *content) variables() owned.Set {
	set, revisions := owned.Set{}, c.Revisions.Elements()
	add := func(name string, definition owned.Definition) {
		revision, _ := revisions[name].(types.Int64)
		set[name] = owned.Variable{Definition: definition, Revision: revision.ValueInt64()}
	}
	for name, text := range c.Values {
		add(name, owned.Definition{Kind: owned.Plain, Text: text})
	}
	for name, text := range c.Templates {
		add(name, owned.Definition{Kind: owned.Template, Text: text})
	}
	for name, version := range c.SecretVersions {
		add(name, owned.Definition{Kind: owned.Secret, Version: version})
	}
	return set
}

func (c *content) setVariables(set owned.Set) {
	values, templates, versions, revisions := map[string]string{}, map[string]string{}, map[string]int64{}, map[string]attr.Value{}
	for name, variable := range set {
		revisions[name] = types.Int64Value(variable.Revision)
		switch variable.Kind {
		case owned.Plain:
			values[name] = variable.Text
		case owned.Template:
			templates[name] = variable.Text
		case owned.Secret:
			versions[name] = variable.Version
		}
	}
	c.Values = refreshedMap(c.Values, values)
	c.Templates = refreshedMap(c.Templates, templates)
	c.SecretVersions = refreshedMap(c.SecretVersions, versions)
	c.Revisions = types.MapValueMust(types.Int64Type, revisions)
}

// mapArgument returns the elements of a map, and whether its keys are known. The elements can be unknown.
func mapArgument(ctx context.Context, config tfsdk.Config, name string, diags *diag.Diagnostics) (map[string]attr.Value, bool) {
	var argument types.Map
	diags.Append(config.GetAttribute(ctx, path.Root(name), &argument)...)
	return argument.Elements(), !argument.IsUnknown()
}

func secretsOf(ctx context.Context, config tfsdk.Config, diags *diag.Diagnostics) map[string]envcli.Secret {
	secrets := map[string]envcli.Secret{}
	elements, _ := mapArgument(ctx, config, "secrets_wo", diags)
	for name, value := range elements {
		secrets[name] = envcli.Secret(value.(types.String).ValueString())
	}
	return secrets
}
