variable "ports" {
  type    = map(number)
  default = { admin = 9000, http = 0 }
}
locals {
  id   = uuidv5("dns", local.host)
  host = "example.org"
}
job "shop" {
  meta = { id = local.id, sum = md5("a") }
  constraint { distinct_hosts = true }
  affinity {
    attribute = attr.kernel.version
    version   = ">= 5"
    weight    = -10
  }
  periodic { crons = ["@daily"] }
  task "alone" {}
  group "web" {
    vault { role = "web" }
    scaling { max = 3 }
    volume "data" { source = "data" }
    network {
      dynamic "port" {
        for_each = var.ports
        labels   = [port.key]
        content { static = port.value }
      }
    }
    task "server" {
      kill_timeout = "1m30s"
      identity { env = true }
      env {
        PORT = 80
        KEPT = "${NOMAD_PORT_http}/${ node.class }/${meta["a.b"]}/"
      }
      config {
        labels = { a = { b = 1 } }
        logging "json" { size = 1 }
      }
      template {
        destination = "local/ports"
        data        = <<-EOT
          ports:

          %{for name, port in var.ports~}
            ${name}=${port}
          %{endfor~}
          end
        EOT
      }
    }
  }
}
