# Envoy as an HTTP/2 proxy in front of one member with --insecure. Set server.advertise of the member to the address of the listener.
static_resources:
  listeners:
    - address: { socket_address: { address: 127.0.0.1, port_value: 8371 } }
      filter_chains:
        - filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: env_cli
                # Watches and the calls of the SDK are long streams, so both timeouts are off.
                stream_idle_timeout: 0s
                route_config:
                  virtual_hosts:
                    - name: member
                      domains: ['*']
                      # A member with readers renews its connections, and refuses the streams that cross its GOAWAY. It has not run them.
                      retry_policy: { retry_on: refused-stream, num_retries: 3 }
                      routes: [{ match: { prefix: / }, route: { cluster: member, timeout: 0s } }]
                http_filters:
                  - name: envoy.filters.http.router
                    typed_config: { '@type': type.googleapis.com/envoy.extensions.filters.http.router.v3.Router }
  clusters:
    - name: member
      # By default, only three retries run at a time.
      circuit_breakers: { thresholds: [{ max_retries: 1024 }] }
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          '@type': type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          explicit_http_config: { http2_protocol_options: {} }
      load_assignment:
        cluster_name: member
        endpoints:
          - lb_endpoints: [{ endpoint: { address: { socket_address: { address: 127.0.0.1, port_value: 7371 } } } }]
