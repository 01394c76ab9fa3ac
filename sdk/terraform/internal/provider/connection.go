package provider

import (
	"cmp"
	"strings"
	"sync"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"env-cli.invalid/sdk/terraform/internal/api"
)

// connection is shared by all resources. Its cluster is nil in a plan in which arguments of the provider are unknown.
type connection struct {
	cluster *api.Cluster
	// ledgers has a *ledger for each api.Key.
	ledgers sync.Map
}

// isKnown reports an error if the cluster cannot be read yet.
func (c *connection) isKnown(diags *diag.Diagnostics) bool {
	if c.cluster == nil {
		diags.AddError("PROVIDER_UNKNOWN", "The plan must read the cluster, but arguments of the provider are not known yet. Apply their sources first, with -target.")
	}
	return c.cluster != nil
}

// namespace returns the given namespace, or that of the provider.
func (c *connection) namespace(given types.String) types.String {
	return types.StringValue(cmp.Or(given.ValueString(), c.cluster.Namespace()))
}

// qualified parses [NAMESPACE@]NAME in the id of an import.
func (c *connection) qualified(id string) (types.String, string) {
	if namespace, name, found := strings.Cut(id, "@"); found {
		return c.namespace(types.StringValue(namespace)), name
	}
	return c.namespace(types.StringNull()), id
}
