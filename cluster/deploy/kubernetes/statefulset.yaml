apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: journeyd
  labels:
    app.kubernetes.io/name: journeyd
spec:
  serviceName: journeyd
  replicas: 3
  # Start pods in parallel: creating a cluster requires all nodes, and restarting one requires a majority.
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
      # Covers the preStop hook, then the node's shutdown: transferring leadership and writing its state.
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
            # The pod's current address. The pod announces it to the other nodes before DNS is updated.
            - --advertise=$(POD_IP):7701
            - --peer-advertise=$(POD_IP):7703
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            # Used by the preStop hook, and by operators who run journeyctl in the pod.
            - name: JOURNEYCTL_ADDRESS
              value: https://localhost:7701
            - name: JOURNEYCTL_CA_FILE
              value: /etc/journeyd/tls/ca.crt
            - name: JOURNEYCTL_TOKEN_FILE
              value: /etc/journeyd/auth/admin.token
            # Replicas are spread across zones. Kubernetes 1.35 and later exposes the zone to pods.
            # On earlier versions the value is empty, so all pods count as one zone.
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
                # A rollout continues once a pod is ready, before its replicas have caught up. The next pod therefore
                # waits here until it is safe to stop. The wait is limited to one minute, because it would never end
                # if all pods are being stopped.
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
        # Create both secrets before the first start. See docs/operations/deploy.md.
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
