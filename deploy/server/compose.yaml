# One server. docs/guide/one-server.md describes all steps. In this folder:
#   echo ENV_CLI_HTTP_PUBLIC_URL=https://env.example.com > .env
#   docker compose up -d                    # your reverse proxy forwards to 127.0.0.1:7391
#   docker compose --profile caddy up -d    # or with Caddy, which gets a certificate for the URL
#   docker compose exec env-cli env-cli-server invite alice --admin
# Further options, such as ENV_CLI_BACKUP_URL, also belong in .env.
# 'docker compose down --volumes' deletes the data and the backups.
name: env-cli-server

services:
  env-cli:
    image: env-cli
    build:
      context: ../..
      dockerfile: deploy/Containerfile
    restart: unless-stopped
    env_file:
      - path: .env
        required: false
    environment:
      ENV_CLI_SERVER_STANDALONE: 'true'
      ENV_CLI_HTTP_PUBLIC_URL: ${ENV_CLI_HTTP_PUBLIC_URL:?Set it to the HTTPS address of the server, in the file .env}
    ports: ['127.0.0.1:7391:7391']
    volumes: ['data:/var/lib/env-cli', 'backups:/var/lib/env-cli-backups']
    mem_limit: ${ENV_CLI_MEMORY_LIMIT:-512m}
    # A stop first writes a backup of the last changes.
    stop_grace_period: 60s
    # A core file would contain keys and secrets.
    ulimits:
      core: 0
    cap_drop: [ALL]
    security_opt: ['no-new-privileges:true']
    logging:
      driver: local

  caddy:
    image: docker.io/library/caddy:2
    profiles: [caddy]
    restart: unless-stopped
    command: ['caddy', 'run', '--config', '/etc/caddy/Caddyfile']
    environment:
      ENV_CLI_HTTP_PUBLIC_URL: ${ENV_CLI_HTTP_PUBLIC_URL}
    ports: ['80:80', '443:443']
    volumes: ['./Caddyfile:/etc/caddy/Caddyfile:ro,z', 'certificates:/data']

volumes:
  # The state, the audit log and the master key.
  data:
  # Without the master key.
  backups:
  certificates:
