variable "image" {
  type = string
}

job "postgres" {
  group "postgres" {
    # the first instance gets postgres[0], which only the host with slot 0 has
    volume "data" {
      type      = "host"
      source    = "postgres"
      per_alloc = true
    }

    network {
      mode = "bridge"
      # on the private address. HAProxy has 5432 for CrateDB
      port "sql" {
        static = 5433
        to     = 5432
      }
    }

    service {
      name = "postgres"
      port = "sql"
      check {
        type     = "tcp"
        interval = "5s"
        timeout  = "2s"
      }
    }

    task "postgres" {
      driver = "docker"
      config {
        image = var.image
      }
      volume_mount {
        volume      = "data"
        destination = "/data"
      }
      template {
        destination = "secrets/env"
        env         = true
        change_mode = "noop"
        data        = <<-END
          DB_PASSWORD={{ with nomadVar "nomad/jobs/postgres" }}{{ .DB_PASSWORD }}{{ end }}
        END
      }
      # PostgreSQL's fast shutdown, which does not wait for clients
      kill_signal  = "SIGINT"
      kill_timeout = "30s"
      resources {
        memory = 512
      }
    }
  }
}
