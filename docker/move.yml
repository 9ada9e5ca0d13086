# One pod that runs kagami move --follow. Fill in the two words in capitals. docs/operate/kubernetes.md has the commands.
# A StatefulSet never runs two pods on the volume, which has the move's state. Keep its claim until the move has finished.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kagami-move
spec:
  replicas: 1
  serviceName: kagami-move
  # An update then also replaces a pod that has never become ready, such as after a refused plan.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: kagami-move
      app.kubernetes.io/instance: kagami-move
  template:
    metadata:
      labels:
        app.kubernetes.io/name: kagami-move
        app.kubernetes.io/instance: kagami-move
        # KagamiMoveDown knows a move by its job. The usual scrape config for these annotations copies a pod's labels.
        job: kagami-move
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9465"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # After a clean stop, the next pod need not wait for writes that may still be under way.
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        # Otherwise each start would open the credentials and records to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: move
          image: IMAGE
          # Each start applies these again, so change the topics here.
          args:
            - move
            - --dir=/data/move
            - --from-config=/run/kagami/clients/source.properties
            - --to-config=/run/kagami/clients/target.properties
            - --topics=TOPICS
            - --yes
            - --follow
            - --metrics-listener=http://0.0.0.0:9465
          ports:
            - {name: metrics, containerPort: 9465}
          # The route responds while a cluster does not, because a restart would not help.
          startupProbe:
            httpGet: {path: /health/live, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /health/live, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # A ready pod has read both clusters, and takes further commands.
          readinessProbe:
            httpGet: {path: /health/ready, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
          # The heap and the direct memory can each grow to 1 GiB, and a command in the pod starts a JVM of its own.
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 3Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: clients, mountPath: /run/kagami/clients, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: clients
          secret: {secretName: kagami-move-clients, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 2Gi}
