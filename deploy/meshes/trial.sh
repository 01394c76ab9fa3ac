#!/bin/sh
# Sends a tenth of the requests for the Service shop/payments to the pods of next.yaml, and ends this again. See docs/platforms/meshes.md.
# Both commands can be repeated after a failure or an interruption.
set -eu
here=$(dirname "$0")
namespace=shop
service=payments
next=payments-next
# No mesh can confirm that all proxies have a change, so the script waits for this time.
propagation_seconds=${PROPAGATION_SECONDS:-30}

kube() { kubectl --namespace "$namespace" "$@"; }
refuse() { echo "trial.sh: $*" >&2; exit 1; }

# Prints the mesh of the running trial, if there is one. Pods from elsewhere can have a route that this script does not know.
trial_mesh() {
  found=$(kube get service "$next" --ignore-not-found -o 'jsonpath={.metadata.annotations.env-cli\.io/trial-mesh}') || exit
  pods=$(kube get deployment "$next" --ignore-not-found -o name) || exit
  if [ -z "$found" ] && [ -n "$pods" ]; then
    refuse "this script has not started $next, so another route may send it requests. Nothing was changed." \
      "Remove $next from that route, wait $propagation_seconds seconds, and run: kubectl delete -n $namespace deployment/$next"
  fi
  echo "$found"
}

# Another Service would give the new pods a share by their number, whatever the route says.
# shellcheck disable=SC2016 # the variables are those of the templates
check_labels() {
  pair='{{$key}}={{$value}} {{end}}'
  labels=$(kube apply --dry-run=client -f "$here/next.yaml" -o go-template='{{range .items}}{{with .spec}}{{with .template}}{{range $key, $value := .metadata.labels}}'"$pair"'{{end}}{{end}}{{end}}')
  selectors=$(kube get services -o go-template='{{range .items}}{{if .spec.selector}}{{.metadata.name}} {{range $key, $value := .spec.selector}}'"$pair"'{{"\n"}}{{end}}{{end}}')
  echo "$selectors" | while read -r name selector; do
    case $name in '' | "$next") continue ;; esac
    for label in $selector; do
      case " $labels" in *" $label "*) ;; *) continue 2 ;; esac
    done
    refuse "the Service $name would select the new pods by $selector. Nothing was changed. Give them other labels in next.yaml."
  done
}

# A mesh uses only one route of a service. This also fails if the cluster lacks the type of the route.
check_routes() {
  others='.items[?(@.metadata.name!="'$service'-trial")]'
  case $mesh in
    istio) routed=$(kube get virtualservices.networking.istio.io -o "jsonpath={$others.spec.hosts[*]}") ;;
    linkerd) routed=$(kube get httproutes.gateway.networking.k8s.io -o "jsonpath={$others.spec.parentRefs[?(@.kind==\"Service\")].name}") ;;
    consul) routed=$([ "$1" = consul ] || consul config list -kind service-splitter) ;;
  esac
  if echo "$routed" | tr ' ' '\n' | grep -Eq "^$service(\$|\\.$namespace(\\.|\$))"; then
    refuse "$service already has a route in $mesh. Nothing was changed. Remove that route, or follow \"Your own route\" in docs/platforms/meshes.md."
  fi
}

# For Consul, the new pods are another service. The exit code 1 means "Denied".
intention() { consul intention check "$1" "$2" || [ $? -eq 1 ]; }
check_intention() {
  wanted=$(intention "$1" "$2")
  found=$(intention "$3" "$4")
  [ "$wanted" != "$found" ] || return 0
  if [ "$wanted" = Allowed ]; then action=-allow; else action=-deny; fi
  refuse "calls from $1 to $2 are $wanted, but those from $3 to $4 are $found. Nothing was changed." \
    "Add this intention to your ServiceIntentions, or run: consul intention create -replace $action $3 $4"
}
check_intentions() {
  services=$(consul catalog services)
  for other in $services; do
    case $other in "$service" | "$next" | *-sidecar-proxy) continue ;; esac
    check_intention "$other" "$service" "$other" "$next"
    check_intention "$service" "$other" "$next" "$other"
  done
}

start() {
  mesh=$1
  earlier=$(trial_mesh)
  [ "${earlier:-$mesh}" = "$mesh" ] || refuse "a trial with $earlier is running. Nothing was changed. Run 'trial.sh end' first."
  kube get service "$service" >/dev/null
  check_labels
  check_routes "$earlier"
  [ "$mesh" != consul ] || check_intentions

  # The objects name the mesh from their creation on, so that `end` finds all parts after an interruption.
  objects=$(kube annotate --local -f "$here/next.yaml" -o json "env-cli.io/trial-mesh=$mesh")
  printf '%s\n' "$objects" | kube apply -f -
  [ "$mesh" != consul ] || consul config write "$here/consul/defaults.hcl"
  { kube wait "environments.env-cli.io/$next" --for condition=Ready --timeout 5m && kube rollout status "deployment/$next"; } ||
    refuse "$next is not ready, so the route was not changed. See 'kubectl get -n $namespace environments,pods -o wide'."
  sleep "$propagation_seconds"
  # A pod may have crashed during the wait.
  kube wait "deployment/$next" --for condition=Available --timeout 0 ||
    refuse "$next is no longer ready, so the route was not changed. See 'kubectl logs -n $namespace deployment/$next'."

  if [ "$mesh" = consul ]; then consul config write "$here/consul/splitter.hcl"; else kube apply -f "$here/$mesh/routes.yaml"; fi
  echo "Callers with a proxy now send a share of their requests to $next."
}

end() {
  mesh=$(trial_mesh)
  case $mesh in
    istio | linkerd) kube delete --ignore-not-found -f "$here/$mesh/routes.yaml" ;;
    consul) consul config delete -kind service-splitter -name "$service" ;;
  esac
  [ -z "$mesh" ] || sleep "$propagation_seconds"

  # The pods need their Service and their account until they have ended.
  kube delete --ignore-not-found --cascade=foreground "environments.env-cli.io/$next" "deployment/$next"
  [ "$mesh" != consul ] || consul config delete -kind service-defaults -name "$next"
  kube delete --ignore-not-found "secret/$next" "serviceaccount/$next" "service/$next"
  echo "All requests go to $service."
}

case "$*" in
  'start istio' | 'start linkerd' | 'start consul') start "$2" ;;
  end) end ;;
  *) echo 'usage: trial.sh start istio|linkerd|consul, or trial.sh end' >&2; exit 2 ;;
esac
