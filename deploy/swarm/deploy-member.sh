#!/bin/sh
# Creates or updates one member: deploy-member.sh ID [options of 'docker stack deploy']. See docs/platforms/swarm.md.
set -eu
: "${IMAGE:?set it to your image of deploy/Containerfile}"
: "${MEMBERS:?set it to a list such as 1=10.0.0.1:7381,2=10.0.0.2:7381,3=10.0.0.3:7381}"
MEMBER=${1:?pass the id of the member}
PEER=$(echo "$MEMBERS" | tr , '\n' | awk -F= -v id="$MEMBER" '$1 == id { print $2 }')
: "${PEER:?MEMBERS has no member $MEMBER}"
HOST=${PEER%:*}
if [ "${JOIN:-}" = true ]; then BOOTSTRAP=false; else BOOTSTRAP=true; fi
HTTP_LISTEN=${HTTP_PORT:+$HOST:$HTTP_PORT}
export MEMBER PEER HOST HTTP_LISTEN BOOTSTRAP

# On a second node, the member would start with an empty volume.
nodes=$(docker node ls --quiet --filter "node.label=env-cli-$MEMBER=true")
if [ "$(echo "$nodes" | wc -w)" -ne 1 ]; then
  echo "Exactly one node must have the label of this member: docker node update --label-add env-cli-$MEMBER=true NODE" >&2
  exit 1
fi
shift
exec docker stack deploy --compose-file "$(dirname "$0")/member.yaml" "$@" "env-cli-$MEMBER"
