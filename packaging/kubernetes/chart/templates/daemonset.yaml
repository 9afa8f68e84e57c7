{{- $port := .Values.settings.port | default 8080 -}}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ .Release.Name }}
  labels:
    app.kubernetes.io/name: pi-controller
    app.kubernetes.io/instance: {{ .Release.Name }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: pi-controller
      app.kubernetes.io/instance: {{ .Release.Name }}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: pi-controller
        app.kubernetes.io/instance: {{ .Release.Name }}
    spec:
      # People and other nodes reach it at the node's own address, and multicast gets through.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      serviceAccountName: {{ .Release.Name }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: pi-controller
          image: {{ .Values.image }}
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: SERVICE_ACCOUNT
              valueFrom:
                fieldRef:
                  fieldPath: spec.serviceAccountName
            - name: KUBELET_DIRECTORY
              value: {{ .Values.kubeletDirectory }}
            - name: PI_CONTROLLER_JOIN
              value: {{ .Release.Name }}{{ with index .Values.settings "mesh-port" }}:{{ . }}{{ end }}
            - name: PI_CONTROLLER_JOIN_TOKEN_FILE
              value: /run/secrets/pi-controller/join-token
            {{- range $name, $value := .Values.settings }}
            - name: PI_CONTROLLER_{{ $name | upper | replace "-" "_" }}
              {{- $text := kindIs "slice" $value | ternary (join "," $value) $value }}
              {{- /* Large numbers would else become 2e+06. */}}
              value: {{ kindIs "string" $text | ternary $text (toJson $text) | quote }}
            {{- end }}
          readinessProbe:
            httpGet:
              scheme: HTTPS
              port: {{ $port }}
              path: /healthz
          resources:
            limits:
              {{- toYaml (.Values.devices | default (dict "pi-controller.io/board" "1")) | nindent 14 }}
          securityContext:
            # Who owns the data on the node; without the rights that root has elsewhere.
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            seccompProfile:
              type: RuntimeDefault
            capabilities:
              drop: [ALL]
              # For `port: 443`.
              add: [NET_BIND_SERVICE]
          volumeMounts:
            - name: data
              mountPath: /var/lib/pi-controller
            - name: join-token
              mountPath: /run/secrets/pi-controller
              readOnly: true
            # By these three the kubelet finds the pins, and containers get those that they have claimed.
            - name: kubelet-plugins
              mountPath: {{ .Values.kubeletDirectory }}/plugins_registry
            - name: pins
              mountPath: {{ .Values.kubeletDirectory }}/plugins/pins.pi-controller.io
            - name: cdi
              mountPath: /var/run/cdi
            - name: run
              mountPath: /run/pi-controller
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: data
          hostPath:
            path: {{ .Values.dataDirectory }}
            type: DirectoryOrCreate
        - name: join-token
          secret:
            secretName: {{ .Values.joinTokenSecret }}
            optional: true
            defaultMode: 0400
        - name: kubelet-plugins
          hostPath:
            path: {{ .Values.kubeletDirectory }}/plugins_registry
            type: DirectoryOrCreate
        - name: pins
          hostPath:
            path: {{ .Values.kubeletDirectory }}/plugins/pins.pi-controller.io
            type: DirectoryOrCreate
        - name: cdi
          hostPath:
            path: /var/run/cdi
            type: DirectoryOrCreate
        - name: run
          emptyDir: {}
        - name: tmp
          emptyDir: {}
