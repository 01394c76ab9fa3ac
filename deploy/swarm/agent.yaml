# An application with an agent on each node. Replace the service "application" with your own. See docs/platforms/swarm.md.
version: '3.8'

services:
  agent:
    image: ${IMAGE:?set it to your image of deploy/Containerfile}
    entrypoint: [env-cli]
    command:
      - agent
      - payments/prod
      - --no-listen
      - --file=/run/env-cli/payments.sh
      # The application may run as any user. Only services with the volume see the file.
      - --file-mode=0444
      - --cache-dir=/var/lib/env-cli
      - --cache-key-file=/run/secrets/cache-key
    environment:
      ENV_CLI_ENDPOINT: ${ENV_CLI_ENDPOINT:?set it to the addresses of the members}
      ENV_CLI_CA: /run/secrets/ca
      ENV_CLI_CERT: /run/secrets/cert
      ENV_CLI_KEY: /run/secrets/key
    secrets:
      - ca
      - cert
      - { source: key, uid: '10001', mode: 0400 }
      - { source: cache-key, uid: '10001', mode: 0400 }
    networks: [host]
    volumes: ['values:/run/env-cli', 'cache:/var/lib/env-cli']
    read_only: true
    cap_drop: [ALL]
    # A core file would contain secrets.
    ulimits: { core: 0 }
    deploy: { mode: global }

  application:
    image: ${IMAGE}
    entrypoint: [sh, -c]
    # Swarm starts services in any order.
    command:
      - |
        until [ -f /run/env-cli/payments.sh ]; do sleep 1; done
        while . /run/env-cli/payments.sh; do echo "LOG_LEVEL is $$LOG_LEVEL"; sleep 2; done
    networks: [host]
    volumes: ['values:/run/env-cli:ro']

networks:
  host: { external: true }

volumes:
  cache:
  # In memory, because the file contains secrets.
  values:
    driver: local
    driver_opts: { type: tmpfs, device: tmpfs, o: 'size=32m,uid=10001,mode=0755' }

secrets:
  ca: { external: true, name: env-cli-ca }
  cert: { external: true, name: payments-cert }
  key: { external: true, name: payments-key }
  cache-key: { external: true, name: payments-cache-key }
