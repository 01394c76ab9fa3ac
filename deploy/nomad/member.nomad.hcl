# One member. Each member is a job of its own, so that no update stops two of them. See docs/platforms/nomad.md.
#   nomad job run -var-file=cluster.vars.hcl -var member=1 member.nomad.hcl

variable "member" {
  type = string
}

variable "members" {
  type = map(object({ node = string, host = string, api = number, peer = number, metrics = number }))
}

variable "cluster_id" {
  default = ""
}

variable "first_admin" {
  description = "The user name in the certificate of the administrator. A new cluster needs it."
  default     = ""
}

variable "http_port" {
  description = "The port of the HTTP API. 0 keeps it closed."
  type        = number
  default     = 0
}

variable "join" {
  description = "True for a member that is added to a running cluster."
  type        = bool
  default     = false
}

variable "image" {
  description = "The image of deploy/Containerfile. Empty: raw_exec runs the built clone in `home`."
  default     = ""
}

variable "home" {
  default = "/opt/env-cli"
}

variable "data_root" {
  description = "For raw_exec, which mounts no volumes: the path of the host volume."
  default     = "/var/lib/env-cli"
}

variable "user" {
  description = "The user of raw_exec. Its id owns the keys, so it must be 10001 with the image."
  type        = object({ name = string, id = number })
  default     = { name = "env-cli", id = 10001 }
}

locals {
  name   = "env-cli-${var.member}"
  self   = var.members[var.member]
  docker = var.image != ""
  # A core file would contain keys and secrets.
  args = ["-c", "ulimit -c 0; PATH=${var.home}/node_modules/.bin:$PATH; exec env-cli-server"]
}

job "env-cli" {
  id       = local.name
  name     = local.name
  priority = 80

  constraint {
    attribute = "${node.unique.name}"
    value     = local.self.node
  }

  group "member" {
    volume "data" {
      type   = "host"
      source = "env-cli"
    }

    network {
      port "api" { static = local.self.api }
      port "peer" { static = local.self.peer }
      port "metrics" { static = local.self.metrics }

      dynamic "port" {
        for_each = var.http_port == 0 ? [] : [1]
        labels   = ["http"]
        content {
          static = var.http_port
        }
      }
    }

    # No other node has the data, so the member is restarted here without a limit.
    restart {
      mode     = "delay"
      attempts = 10
      interval = "1m"
      delay    = "5s"
    }

    # A member is not ready without the others. 'env-cli deploy roll' checks the health of the cluster.
    update {
      health_check = "task_states"
    }

    task "member" {
      driver       = local.docker ? "docker" : "raw_exec"
      user         = local.docker ? "" : var.user.name
      kill_signal  = "SIGTERM"
      kill_timeout = "60s"

      dynamic "config" {
        for_each = local.docker ? [1] : []
        content {
          image        = var.image
          entrypoint   = ["/bin/sh"]
          args         = local.args
          network_mode = "host"
          cap_drop     = ["all"]
        }
      }

      dynamic "config" {
        for_each = local.docker ? [] : [1]
        content {
          command = "/bin/sh"
          args    = local.args
        }
      }

      dynamic "volume_mount" {
        for_each = local.docker ? [1] : []
        content {
          volume      = "data"
          destination = var.data_root
        }
      }

      env {
        ENV_CLI_SERVER_MEMBER_ID           = var.member
        ENV_CLI_SERVER_BOOTSTRAP           = !var.join
        ENV_CLI_SERVER_JOIN                = var.join
        ENV_CLI_SERVER_MEMBERS             = join(",", [for id, each in var.members : "${id}=${each.host}:${each.peer}"])
        ENV_CLI_SERVER_CLUSTER_ID          = var.cluster_id
        ENV_CLI_SERVER_DATA_DIR            = "${var.data_root}/member-${var.member}"
        ENV_CLI_SERVER_LISTEN              = "${local.self.host}:${local.self.api}"
        ENV_CLI_SERVER_PEER_LISTEN         = "${local.self.host}:${local.self.peer}"
        ENV_CLI_HTTP_LISTEN                = var.http_port == 0 ? "" : "${local.self.host}:${var.http_port}"
        ENV_CLI_OBSERVABILITY_METRICS_HOST = local.self.host
        ENV_CLI_OBSERVABILITY_METRICS_PORT = local.self.metrics
        ENV_CLI_SECURITY_FIRST_ADMIN       = var.first_admin
        ENV_CLI_SECURITY_MASTER_KEY_FILE   = "${NOMAD_SECRETS_DIR}/master_key"
        ENV_CLI_SECURITY_TLS_CA_FILE       = "${NOMAD_SECRETS_DIR}/ca"
        ENV_CLI_SECURITY_TLS_CERT_FILE     = "${NOMAD_SECRETS_DIR}/cert"
        ENV_CLI_SECURITY_TLS_KEY_FILE      = "${NOMAD_SECRETS_DIR}/key"
      }

      dynamic "template" {
        for_each = ["master_key", "ca", "cert", "key"]
        content {
          data        = "{{ with nomadVar \"nomad/jobs/${local.name}\" }}{{ .${template.value} }}{{ end }}"
          destination = "secrets/${template.value}"
          perms       = "0600"
          uid         = var.user.id
          # Members load new certificates by themselves. The default would restart all of them together.
          change_mode = "noop"
        }
      }

      resources {
        cpu    = 500
        memory = 1024
      }
    }
  }
}
