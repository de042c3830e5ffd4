# Three nodes. Push the image to a registry, name it below, and then:
#
#   kubectl create secret generic warren --from-literal=cookie="$(openssl rand -hex 24)" --from-literal=password=PASSWORD
#   kubectl apply -f kubernetes.yaml
apiVersion: v1
kind: ConfigMap
metadata: {name: warren}
data:
  rabbitmq.conf: |
    cluster_formation.peer_discovery_backend = k8s
    cluster_formation.target_cluster_size_hint = 3
    # A durable queue has a copy on each node, unless its client names another type.
    default_queue_type = quorum
---
apiVersion: v1
kind: Service
metadata: {name: warren-nodes}
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # nodes must reach each other before they are ready
  selector: {app: warren}
  ports: [{name: cluster, port: 25672}]
---
apiVersion: v1
kind: Service
metadata: {name: warren}
spec:
  selector: {app: warren}
  ports: [{name: amqp, port: 5672}, {name: http, port: 15672}, {name: metrics, port: 15692}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: warren}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: warren}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: warren}
spec:
  serviceName: warren-nodes
  replicas: 3
  # With OrderedReady the first pod would wait for the other ones: at the first start, and after a crash of all pods.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: warren}}
  template:
    metadata: {labels: {app: warren}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 150
      securityContext: {runAsNonRoot: true, fsGroup: 999, seccompProfile: {type: RuntimeDefault}}
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: warren}}}
      containers:
        - name: warren
          image: warren:0.4.0
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: RABBITMQ_NODENAME, value: "rabbit@$(POD).warren-nodes"}
            - {name: RABBITMQ_ERLANG_COOKIE, valueFrom: {secretKeyRef: {name: warren, key: cookie}}}
            - {name: RABBITMQ_DEFAULT_USER, value: admin}
            - {name: RABBITMQ_DEFAULT_PASS, valueFrom: {secretKeyRef: {name: warren, key: password}}}
          ports: [{name: amqp, containerPort: 5672}, {name: http, containerPort: 15672}, {name: metrics, containerPort: 15692}]
          # A new pod waits once for all three nodes, because a queue that is declared earlier would have fewer copies.
          # check_running needs a majority, but succeeds on a drained node.
          readinessProbe:
            exec:
              command:
                - sh
                - -ec
                - |
                  test -e ~/formed || { warrenctl -q check_target_cluster_size; touch ~/formed; }
                  warrenctl -q check_running
                  warrenctl -q check_ready_for_clients
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle: {preStop: {exec: {command: [sh, -c, "warrenctl -t 60 await_online_quorum_plus_one; warrenctl -t 60 await_online_synchronized_mirror"]}}}
          resources: {requests: {cpu: 500m, memory: 1Gi}, limits: {memory: 1Gi}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/rabbitmq}
            - {name: config, mountPath: /etc/rabbitmq/rabbitmq.conf, subPath: rabbitmq.conf}
      volumes: [{name: config, configMap: {name: warren}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
