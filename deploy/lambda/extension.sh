#!/bin/sh
# /opt/extensions/env-cli in the layer. Lambda starts it before the runtime.
home="${0%/*}/../env-cli"
# A core file would contain secrets.
ulimit -c 0
# These are meant for the Node.js of the function.
unset NODE_OPTIONS NODE_PATH
export LD_LIBRARY_PATH="$home"
# A connection has its own CA.
if [ -z "$ENV_CLI_CA$ENV_CLI_CONNECTION$ENV_CLI_CONNECTION_FILE" ] && [ -f "$home/ca.pem" ]; then export ENV_CLI_CA="$home/ca.pem"; fi
exec "$home/node" "$home/main.js"
