# The members by id: the name of the Nomad node, its address, and three ports.
members = {
  1 = { node = "node-1", host = "10.0.0.1", api = 7371, peer = 7381, metrics = 9090 }
  2 = { node = "node-2", host = "10.0.0.2", api = 7371, peer = 7381, metrics = 9090 }
  3 = { node = "node-3", host = "10.0.0.3", api = 7371, peer = 7381, metrics = 9090 }
}

# The HTTP API of each member. Without this line, the port stays closed.
http_port = 7391

image = "registry.example.com/env-cli:0.9.0"

# The user name in your certificate. In a new cluster, only this user has rights.
first_admin = "admin"

# After the first start: the id that 'env-cli cluster status' prints. Members then never bootstrap another, empty cluster.
cluster_id = ""
