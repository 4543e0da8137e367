apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: journeyd
  labels:
    app.kubernetes.io/name: journeyd
spec:
  serviceName: journeyd
  replicas: 3
  # A cluster is founded when all are there, and one that was down comes back by a majority.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: journeyd
  template:
    metadata:
      labels:
        app.kubernetes.io/name: journeyd
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # What preStop may take, and then the node: it hands over what it leads and writes its state.
      terminationGracePeriodSeconds: 150
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: journeyd
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: journeyd
      containers:
        - name: journeyd
          image: journeyd
          args:
            - start
            - --config=/etc/journeyd/node.toml
            # The address of this start: the others hear of it from the pod itself, before any DNS does.
            - --advertise=$(POD_IP):7701
            - --peer-advertise=$(POD_IP):7703
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            # For preStop, and for whoever calls journeyctl in the pod.
            - name: JOURNEYCTL_ADDRESS
              value: https://localhost:7701
            - name: JOURNEYCTL_CA_FILE
              value: /etc/journeyd/tls/ca.crt
            - name: JOURNEYCTL_TOKEN_FILE
              value: /etc/journeyd/auth/admin.token
            # Replicas are spread over zones. Kubernetes tells pods their zone from 1.35 on; before, it is empty, one zone.
            - name: JOURNEY__CLUSTER__ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
          ports:
            - name: api
              containerPort: 7701
            - name: http
              containerPort: 7702
            - name: peers
              containerPort: 7703
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              scheme: HTTPS
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              scheme: HTTPS
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            preStop:
              exec:
                # A rollout goes on when a pod is ready, which is before its replicas have caught up. So the next pod waits here
                # until the others can do without it, for a minute at most: where all are stopped, nobody comes.
                command: [/usr/bin/journeyctl, node, restart-safe, this, --wait, --timeout=60s]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: "1"
              memory: 3Gi
            limits:
              memory: 3Gi
          volumeMounts:
            - name: data
              mountPath: /var/lib/journeyd
            - name: config
              mountPath: /etc/journeyd/node.toml
              subPath: node.toml
              readOnly: true
            - name: tls
              mountPath: /etc/journeyd/tls
              readOnly: true
            - name: auth
              mountPath: /etc/journeyd/auth
              readOnly: true
      volumes:
        # Create both secrets before the first start. See docs/operations/deploying.md.
        - name: tls
          secret:
            secretName: journeyd-tls
            defaultMode: 0440
        - name: auth
          secret:
            secretName: journeyd-auth
            defaultMode: 0440
        - name: config
          configMap:
            name: journeyd
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
