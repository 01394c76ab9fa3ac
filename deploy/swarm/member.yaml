# One member. Each member is a stack of its own, because 'docker stack deploy' updates all services of a stack together.
# deploy-member.sh deploys it. See docs/platforms/swarm.md.
version: '3.8'

services:
  member:
    image: ${IMAGE}
    environment:
      ENV_CLI_SERVER_MEMBER_ID: ${MEMBER}
      ENV_CLI_SERVER_BOOTSTRAP: ${BOOTSTRAP}
      ENV_CLI_SERVER_JOIN: ${JOIN:-false}
      ENV_CLI_SERVER_MEMBERS: ${MEMBERS}
      ENV_CLI_SERVER_CLUSTER_ID: ${CLUSTER_ID:-}
      ENV_CLI_SERVER_LISTEN: ${HOST}:7371
      ENV_CLI_SERVER_PEER_LISTEN: ${PEER}
      ENV_CLI_HTTP_LISTEN: ${HTTP_LISTEN:-}
      ENV_CLI_OBSERVABILITY_METRICS_HOST: ${HOST}
      ENV_CLI_SECURITY_FIRST_ADMIN: ${FIRST_ADMIN:-}
      ENV_CLI_SECURITY_MASTER_KEY_FILE: /run/secrets/master-key
      ENV_CLI_SECURITY_TLS_CA_FILE: /run/secrets/ca
      ENV_CLI_SECURITY_TLS_CERT_FILE: /run/secrets/cert
      ENV_CLI_SECURITY_TLS_KEY_FILE: /run/secrets/key
    secrets:
      - ca
      - cert
      - { source: key, uid: '10001', mode: 0400 }
      - { source: master-key, uid: '10001', mode: 0400 }
    # Clients connect to the address of the leader, which the routing mesh would hide.
    networks: [host]
    volumes: ['data:/var/lib/env-cli']
    read_only: true
    cap_drop: [ALL]
    # A core file would contain keys and secrets.
    ulimits: { core: 0 }
    stop_grace_period: 60s
    # There is no health check: no member is ready without a leader, and Swarm would then restart all of them.
    deploy:
      replicas: 1
      placement:
        constraints: ['node.labels.env-cli-${MEMBER} == true']
      update_config: { order: stop-first }

networks:
  host: { external: true }

volumes:
  data:

secrets:
  master-key: { external: true, name: env-cli-master-key }
  ca: { external: true, name: env-cli-ca }
  cert: { external: true, name: 'env-cli-${MEMBER}-cert-${CERTIFICATES:-1}' }
  key: { external: true, name: 'env-cli-${MEMBER}-key-${CERTIFICATES:-1}' }
