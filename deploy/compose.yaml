# A trial cluster of three members with TLS and encrypted secrets. From the root of the repository:
#   docker build -f deploy/Containerfile -t env-cli .
#   docker compose -f deploy/compose.yaml up
#   docker compose -f deploy/compose.yaml run --rm cli cluster status
# docs/platforms/compose.md explains the ports and the console. In production, run each member on its own machine: docs/guide/first-cluster.md.
name: env-cli

x-member: &member
  image: env-cli
  restart: on-failure
  depends_on:
    keys:
      condition: service_completed_successfully
  environment: &environment
    ENV_CLI_SERVER_BOOTSTRAP: 'true'
    ENV_CLI_SERVER_MEMBERS: 1=member-1:7381,2=member-2:7381,3=member-3:7381
    # After the first start, set this in the file deploy/.env to the id that 'cluster status' prints. Members then never bootstrap another, empty cluster.
    ENV_CLI_SERVER_CLUSTER_ID: ${ENV_CLI_SERVER_CLUSTER_ID:-}
    ENV_CLI_SECURITY_MASTER_KEY_FILE: /keys/master.key
    ENV_CLI_SECURITY_TLS_CA_FILE: /keys/ca.pem
    ENV_CLI_SECURITY_FIRST_ADMIN: admin
    # Programs can present a token in place of a certificate. A token has only the rights that you grant.
    ENV_CLI_SECURITY_CLIENT_CERTIFICATES: optional
    ENV_CLI_HTTP_LISTEN: 0.0.0.0:7391
  stop_grace_period: 60s
  # A core file would contain keys and secrets.
  ulimits: &no-core
    core: 0

services:
  # Creates the certificates and the master key once.
  keys:
    image: env-cli
    user: '0:0'
    ulimits: *no-core
    entrypoint: ['sh', '-ec']
    command:
      - |
        test -e /keys/master.key && exit 0
        env-cli certs create /keys --members 3 --host member-1 member-2 member-3 localhost 127.0.0.1
        (umask 077; head -c 32 /dev/urandom | base64 > /keys/master.key)
        chown -R 10001:10001 /keys
    volumes: ['keys:/keys']

  member-1:
    <<: *member
    environment:
      <<: *environment
      ENV_CLI_SERVER_MEMBER_ID: '1'
      ENV_CLI_SERVER_LISTEN: 0.0.0.0:7371
      ENV_CLI_SERVER_ADVERTISE: member-1:7371
      ENV_CLI_SERVER_PEER_LISTEN: 0.0.0.0:7381
      ENV_CLI_SECURITY_TLS_CERT_FILE: /keys/member-1.pem
      ENV_CLI_SECURITY_TLS_KEY_FILE: /keys/member-1-key.pem
    ports: ['127.0.0.1:7371:7371', '127.0.0.1:7391:7391', '127.0.0.1:9091:9090']
    volumes: ['keys:/keys:ro', 'data-1:/var/lib/env-cli']

  member-2:
    <<: *member
    environment:
      <<: *environment
      ENV_CLI_SERVER_MEMBER_ID: '2'
      ENV_CLI_SERVER_LISTEN: 0.0.0.0:7371
      ENV_CLI_SERVER_ADVERTISE: member-2:7371
      ENV_CLI_SERVER_PEER_LISTEN: 0.0.0.0:7381
      ENV_CLI_SECURITY_TLS_CERT_FILE: /keys/member-2.pem
      ENV_CLI_SECURITY_TLS_KEY_FILE: /keys/member-2-key.pem
    ports: ['127.0.0.1:7372:7371', '127.0.0.1:7392:7391', '127.0.0.1:9092:9090']
    volumes: ['keys:/keys:ro', 'data-2:/var/lib/env-cli']

  member-3:
    <<: *member
    environment:
      <<: *environment
      ENV_CLI_SERVER_MEMBER_ID: '3'
      ENV_CLI_SERVER_LISTEN: 0.0.0.0:7371
      ENV_CLI_SERVER_ADVERTISE: member-3:7371
      ENV_CLI_SERVER_PEER_LISTEN: 0.0.0.0:7381
      ENV_CLI_SECURITY_TLS_CERT_FILE: /keys/member-3.pem
      ENV_CLI_SECURITY_TLS_KEY_FILE: /keys/member-3-key.pem
    ports: ['127.0.0.1:7373:7371', '127.0.0.1:7393:7391', '127.0.0.1:9093:9090']
    volumes: ['keys:/keys:ro', 'data-3:/var/lib/env-cli']

  # docker compose -f deploy/compose.yaml run --rm cli get payments/prod
  cli: &cli
    image: env-cli
    profiles: ['cli']
    ulimits: *no-core
    entrypoint: ['env-cli']
    environment: &admin
      ENV_CLI_ENDPOINT: member-1:7371,member-2:7371,member-3:7371
      ENV_CLI_CA: /keys/ca.pem
      ENV_CLI_CERT: /keys/user-admin.pem
      ENV_CLI_KEY: /keys/user-admin-key.pem
    volumes: ['keys:/keys:ro']

  # docker compose -f deploy/compose.yaml run --rm console
  console:
    <<: *cli
    command: ['console']
    # The command listens only on 127.0.0.1, and such a port cannot be published.
    network_mode: host
    environment:
      <<: *admin
      ENV_CLI_ENDPOINT: 127.0.0.1:7371,127.0.0.1:7372,127.0.0.1:7373

volumes:
  keys:
  data-1:
  data-2:
  data-3:
