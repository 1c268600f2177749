variable "image" {
  type = string
}

job "gallery" {
  group "gallery" {
    volume "uploads" {
      type      = "host"
      source    = "uploads"
      per_alloc = true
    }

    # the instance leaves Consul, and serves its last requests for this time
    shutdown_delay = "10s"

    # the application exits while its database is still starting
    restart {
      attempts = 30
      delay    = "5s"
    }

    network {
      mode = "bridge"
      port "http" {
        to = 8080
      }
    }

    service {
      name = "gallery"
      port = "http"
      check {
        type     = "http"
        path     = "/"
        interval = "5s"
        timeout  = "2s"
      }
    }

    task "server" {
      driver = "docker"
      config {
        image = var.image
      }
      volume_mount {
        volume      = "uploads"
        destination = "/uploads"
      }
      env {
        PGHOST = "postgres.service.consul"
        PGPORT = "5433"
        PGUSER = "gallery"
      }
      template {
        destination = "secrets/env"
        env         = true
        change_mode = "noop"
        data        = <<-END
          PGPASSWORD={{ with nomadVar "nomad/jobs/gallery" }}{{ .DB_PASSWORD }}{{ end }}
        END
      }
      kill_signal = "SIGINT"
    }
  }
}
