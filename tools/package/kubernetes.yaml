# SPDX-License-Identifier: Apache-2.0
# Three storage nodes. Build the image from the Dockerfile, push it to your registry, and name it below. Then:
#   boato key new ~/boato-network.key
#   kubectl create secret generic boato --from-file=network.key="$HOME/boato-network.key" \
#     --from-literal=network.name=NAME
#   kubectl apply -f kubernetes.yaml
#   kubectl exec boato-0 -- boato nodes
# Give each installation a NAME of its own, because pods of different ones reuse each other's addresses.
# A program in the cluster joins through boato:7470, with the same key and network name.
apiVersion: v1
kind: Service
metadata:
  name: boato
spec:
  clusterIP: None
  # A node becomes ready only after it has reached another one.
  publishNotReadyAddresses: true
  selector: {app: boato}
  ports:
    - {name: overlay, port: 7470}
    - {name: metrics, port: 9471}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: boato
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: boato}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: boato
spec:
  serviceName: boato
  replicas: 3
  # A quorum needs two nodes, so the first one must not have to be ready before the second starts.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector:
    matchLabels: {app: boato}
  template:
    metadata:
      labels: {app: boato}
    spec:
      # It must exceed node.drain, or a stopping node loses the events that it still holds.
      terminationGracePeriodSeconds: 40
      # The variables that describe services would look like boato's own settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7470
        runAsGroup: 7470
        fsGroup: 7470
        # A node refuses an identity file that its group can read.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: boato}
      containers:
        - name: boato
          image: boato:0.5.0
          env:
            - name: BOATO_NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            # An installation whose secret has no name keeps the name "default".
            - name: BOATO_NETWORK_NAME
              valueFrom:
                secretKeyRef: {name: boato, key: network.name, optional: true}
            - {name: BOATO_NETWORK_ADVERTISE, value: "$(BOATO_NODE_NAME).boato.$(NAMESPACE).svc:7470"}
            - {name: BOATO_NETWORK_JOIN, value: "boato-0.boato:7470,boato-1.boato:7470,boato-2.boato:7470"}
            - {name: BOATO_NETWORK_KEY_FILE, value: /run/secrets/boato/network.key}
            - {name: BOATO_NODE_DATA_DIR, value: /var/lib/boato/data}
            - {name: BOATO_NODE_DRAIN, value: 30s}
            - {name: BOATO_REPLICAS_EXPECT, value: "3"}
            - {name: BOATO_HTTP_METRICS_LISTEN, value: "0.0.0.0:9471"}
          ports:
            - {name: overlay, containerPort: 7470}
            - {name: metrics, containerPort: 9471}
          # Opening a large store takes time.
          startupProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 2
            failureThreshold: 300
          # /healthz does not depend on other nodes, so a lost quorum restarts no survivor.
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            timeoutSeconds: 5
          # A rolling update stops the next node only when this one votes again.
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            requests: {cpu: 250m, memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/boato}
            - {name: key, mountPath: /run/secrets/boato, readOnly: true}
      volumes:
        - name: key
          secret: {secretName: boato}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
