# A service before and after a trial, for all three meshes. Replace the image and the probe with your own.
apiVersion: env-cli.io/v1
kind: Environment
metadata: { name: payments, namespace: shop }
spec:
  # Lets the environment of a trial inherit from this one.
  linkGrants: [{ scope: shop/payments-next }]
  variables: [{ name: LOG_LEVEL, value: info }]
---
# With ACLs, Consul requires an account with the name of the Service.
apiVersion: v1
kind: ServiceAccount
metadata: { name: payments, namespace: shop }
---
apiVersion: v1
kind: Service
metadata: { name: payments, namespace: shop }
spec:
  selector: { app: payments }
  ports: [{ name: http, port: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: payments, namespace: shop, labels: { env-cli.io/restart: 'true' } }
spec:
  replicas: 2
  strategy: { rollingUpdate: { maxUnavailable: 0 } }
  selector: { matchLabels: { app: payments, env-cli.io/environment: payments } }
  template:
    metadata:
      labels: { app: payments, env-cli.io/environment: payments }
      annotations:
        # Each mesh ignores the annotations of the others. The proxy must run as long as the program.
        consul.hashicorp.com/connect-inject: 'true'
        consul.hashicorp.com/sidecar-proxy-lifecycle-shutdown-grace-period-seconds: '40'
        config.alpha.linkerd.io/proxy-wait-before-exit-seconds: '40'
        proxy.istio.io/config: 'terminationDrainDuration: 40s'
    spec:
      serviceAccountName: payments
      terminationGracePeriodSeconds: 60
      containers:
        - name: payments
          image: registry.example.com/payments
          ports: [{ containerPort: 8080 }]
          envFrom: [{ secretRef: { name: payments } }]
          # Without a probe, a pod gets requests before its program listens.
          readinessProbe: { httpGet: { path: /ready, port: 8080 } }
          # A pod that ends keeps serving until all callers know about its end.
          lifecycle: { preStop: { sleep: { seconds: 30 } } }
