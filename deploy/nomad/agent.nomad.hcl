# An application with the agent. Replace the task "application" with your own. See docs/platforms/nomad.md.
#   nomad job run -var endpoint=10.0.0.1:7371,10.0.0.2:7371,10.0.0.3:7371 -var image=IMAGE agent.nomad.hcl

variable "endpoint" {
  type = string
}

variable "environment" {
  default = "payments/prod"
}

variable "image" {
  description = "The image of deploy/Containerfile. Empty: raw_exec runs the built clone in `home`."
  default     = ""
}

variable "home" {
  default = "/opt/env-cli"
}

variable "user" {
  description = "The user of raw_exec. Its id owns the keys, so it must be 10001 with the image."
  type        = object({ name = string, id = number })
  default     = { name = "env-cli", id = 10001 }
}

locals {
  docker = var.image != ""
  # A core file would contain secrets.
  start = "ulimit -c 0; PATH=${var.home}/node_modules/.bin:$PATH; exec"

  # Tasks share only a directory on the disk. So the values go through HTTP, and the disk has only the encrypted cache.
  agent = join(" ", [
    "${local.start} env-cli agent ${var.environment} --endpoint ${var.endpoint}",
    "--ca $NOMAD_SECRETS_DIR/ca --cert $NOMAD_SECRETS_DIR/cert --key $NOMAD_SECRETS_DIR/key",
    "--listen 127.0.0.1:$NOMAD_PORT_agent --password-file $NOMAD_SECRETS_DIR/password",
    "--cache-dir $NOMAD_ALLOC_DIR/data/env-cli --cache-key-file $NOMAD_SECRETS_DIR/cache_key",
  ])

  # Nomad does not wait until a sidecar is ready, but it waits for the end of this task.
  wait = <<-END
    ${local.start} node -e 'const url = "http://127.0.0.1:" + process.env.NOMAD_PORT_agent + "/readyz";
      setInterval(() => fetch(url).then(({ ok }) => ok && process.exit(), () => {}), 250)'
  END

  application = <<-END
    ${local.start} node -e 'const { NOMAD_PORT_agent, NOMAD_SECRETS_DIR } = process.env;
      const url = "http://127.0.0.1:" + NOMAD_PORT_agent + "/v1/environments/${var.environment}?variable=LOG_LEVEL";
      const headers = { "X-Env-Cli-Agent": fs.readFileSync(NOMAD_SECRETS_DIR + "/password", "utf8").trim() };
      setInterval(async () => console.log(await (await fetch(url, { headers })).text()), 2000)'
  END

  tasks = {
    agent       = { script = local.agent, files = ["ca", "cert", "key", "cache_key", "password"] }
    wait        = { script = local.wait, files = [] }
    application = { script = local.application, files = ["password"] }
  }
}

job "payments" {
  group "payments" {
    network {
      port "agent" {}
    }

    # The next allocation on this node gets the cache.
    ephemeral_disk {
      sticky = true
      size   = 500
    }

    dynamic "task" {
      for_each = local.tasks
      labels   = [task.key]
      content {
        driver = local.docker ? "docker" : "raw_exec"
        user   = local.docker ? "" : var.user.name

        dynamic "lifecycle" {
          for_each = task.key == "application" ? [] : [1]
          content {
            hook    = "prestart"
            sidecar = task.key == "agent"
          }
        }

        dynamic "config" {
          for_each = local.docker ? [1] : []
          content {
            image        = var.image
            entrypoint   = ["/bin/sh"]
            args         = ["-c", task.value.script]
            network_mode = "host"
            cap_drop     = ["all"]
          }
        }

        dynamic "config" {
          for_each = local.docker ? [] : [1]
          content {
            command = "/bin/sh"
            args    = ["-c", task.value.script]
          }
        }

        dynamic "template" {
          for_each = task.value.files
          content {
            data        = "{{ with nomadVar \"nomad/jobs/payments\" }}{{ .${template.value} }}{{ end }}"
            destination = "secrets/${template.value}"
            perms       = "0600"
            uid         = var.user.id
            # The agent reads certificates for each connection. Other changes take effect at the next start.
            change_mode = "noop"
          }
        }

        resources {
          cpu    = 100
          memory = 192
        }
      }
    }
  }
}
