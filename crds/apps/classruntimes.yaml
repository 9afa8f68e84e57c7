# Made by npm run reference
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: classruntimes.apps.pi-controller.io
spec:
  group: apps.pi-controller.io
  scope: Namespaced
  names:
    kind: ClassRuntime
    listKind: ClassRuntimeList
    plural: classruntimes
    singular: classruntime
    shortNames:
      - crt
    categories:
      - pi-controller
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: State
          type: string
          jsonPath: .status.state
        - name: Ready
          type: string
          jsonPath: .status.ready
        - name: Revision
          type: integer
          jsonPath: .spec.revision
        - name: Reason
          type: string
          jsonPath: .status.reason
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Message
          type: string
          jsonPath: .status.message
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: The functions and the object store of one deployment in this cluster
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              properties:
                deployment:
                  type: string
                  maxLength: 253
                  description: The mesh deployment that this is a unit of
                revision:
                  type: integer
                  minimum: 1
                  description: That deployment's revision
                classKey:
                  type: string
                  maxLength: 253
                template:
                  description: auto, the default, uses Knative where it is installed and can run the function
                  type: string
                  enum:
                    - auto
                    - deployment
                    - knative
                functions:
                  maxItems: 64
                  type: array
                  items:
                    type: object
                    properties:
                      key:
                        type: string
                        minLength: 1
                        maxLength: 253
                        description: The function's key in its package, such as Record.echo
                      image:
                        type: string
                        minLength: 1
                        maxLength: 512
                      imagePullPolicy:
                        description: IfNotPresent by default
                        type: string
                        enum:
                          - Always
                          - IfNotPresent
                          - Never
                      command:
                        type: array
                        items:
                          type: string
                      args:
                        type: array
                        items:
                          type: string
                      port:
                        type: integer
                        minimum: 1
                        maximum: 65535
                      protocol:
                        type: string
                        enum:
                          - grpc
                          - http
                        description: grpc is oprc.OprcFunction; http is any web server
                      healthPath:
                        description: A replica is ready when a GET of this path succeeds; by default, when its port is open
                        type: string
                        pattern: ^\/
                      startupSeconds:
                        description: How long a running replica may take to become ready; 30 by default
                        type: integer
                        minimum: 1
                        maximum: 3600
                      env:
                        type: object
                        additionalProperties:
                          type: string
                      secretEnv:
                        description: Environment variables whose values come from Secrets in the same namespace
                        type: object
                        additionalProperties:
                          type: object
                          properties:
                            secret:
                              type: string
                            key:
                              type: string
                          required:
                            - secret
                            - key
                      resources:
                        type: object
                        properties:
                          requests:
                            type: object
                            properties:
                              cpu:
                                type: string
                                maxLength: 32
                                pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|Ki|Mi|Gi|Ti)?$
                              memory:
                                type: string
                                maxLength: 32
                                pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|Ki|Mi|Gi|Ti)?$
                          limits:
                            type: object
                            properties:
                              cpu:
                                type: string
                                maxLength: 32
                                pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|Ki|Mi|Gi|Ti)?$
                              memory:
                                type: string
                                maxLength: 32
                                pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|Ki|Mi|Gi|Ti)?$
                        description: CPU and memory of one replica
                      replicas:
                        type: object
                        properties:
                          min:
                            type: integer
                            minimum: 0
                            maximum: 1000
                          max:
                            type: integer
                            minimum: 1
                            maximum: 1000
                        required:
                          - min
                          - max
                        description: Limits for scaling. Only Knative scales to zero
                        x-kubernetes-validations:
                          - rule: self.min <= self.max
                            message: min must not exceed max
                      maxConcurrency:
                        description: Concurrent calls per replica
                        type: integer
                        minimum: 1
                        maximum: 1000
                      placement:
                        type: object
                        properties:
                          nodes:
                            description: The Kubernetes names of the nodes that may run a replica; any node by default
                            minItems: 1
                            type: array
                            items:
                              type: string
                              maxLength: 253
                          nodeSelector:
                            description: Labels that a node must have
                            type: object
                            additionalProperties:
                              type: string
                          claims:
                            description: Pins and buses that each replica holds
                            maxItems: 32
                            type: array
                            items:
                              type: object
                              properties:
                                device:
                                  type: string
                                  pattern: ^(gpio[0-9]{1,2}|i2c-[0-9]{1,2}|spi-[0-9]{1,2}-[0-9])$
                                  description: A pin or bus, such as gpio17, i2c-1 or spi-0-0
                                config:
                                  type: object
                                  description: The fields of a PinConfig, such as mode and onExpire
                                  x-kubernetes-preserve-unknown-fields: true
                              required:
                                - device
                          priorityClassName:
                            type: string
                            maxLength: 253
                        description: Where replicas may run
                      volumes:
                        description: They outlive the ClassRuntime, and limit the function to one replica
                        minItems: 1
                        maxItems: 16
                        type: array
                        items:
                          type: object
                          properties:
                            name:
                              type: string
                              pattern: ^[a-z0-9]([a-z0-9-]{0,28}[a-z0-9])?$
                            path:
                              type: string
                              pattern: ^\/
                              description: Where the container sees it
                            size:
                              type: string
                              maxLength: 32
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|Ki|Mi|Gi|Ti)?$
                              description: Only used when the volume is created
                          required:
                            - name
                            - path
                            - size
                      host:
                        description: The host name of an Ingress for the function
                        type: string
                        minLength: 1
                        maxLength: 253
                      tlsSecret:
                        description: The Secret with the host's certificate
                        type: string
                        maxLength: 253
                    required:
                      - key
                      - image
                      - port
                      - protocol
                      - replicas
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - key
                store:
                  type: object
                  properties:
                    engine:
                      type: string
                      enum:
                        - valkey
                        - etcd
                    replicas:
                      type: integer
                      minimum: 1
                      maximum: 7
                      description: Each on a node of its own; an odd number. It cannot be changed
                    image:
                      type: string
                      maxLength: 512
                    size:
                      description: The size of each replica's volume; at least 1Gi. It cannot be changed
                      type: string
                      maxLength: 32
                      pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|Ki|Mi|Gi|Ti)?$
                    storageClassName:
                      type: string
                      maxLength: 253
                    resources:
                      type: object
                      properties:
                        requests:
                          type: object
                          properties:
                            cpu:
                              type: string
                              maxLength: 32
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|Ki|Mi|Gi|Ti)?$
                            memory:
                              type: string
                              maxLength: 32
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|Ki|Mi|Gi|Ti)?$
                        limits:
                          type: object
                          properties:
                            cpu:
                              type: string
                              maxLength: 32
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|Ki|Mi|Gi|Ti)?$
                            memory:
                              type: string
                              maxLength: 32
                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|Ki|Mi|Gi|Ti)?$
                      description: CPU and memory of one replica
                    placement:
                      type: object
                      properties:
                        nodes:
                          description: The Kubernetes names of the nodes that may run a replica; any node by default
                          minItems: 1
                          type: array
                          items:
                            type: string
                            maxLength: 253
                        nodeSelector:
                          description: Labels that a node must have
                          type: object
                          additionalProperties:
                            type: string
                        priorityClassName:
                          type: string
                          maxLength: 253
                  required:
                    - engine
                    - replicas
                  description: The class's object store; absent if this cluster holds none of its objects
                requirements:
                  type: object
                  properties:
                    availability:
                      description: A fraction, such as 0.999
                      type: number
                      minimum: 0
                      maximum: 1
                    minThroughputRps:
                      description: This cluster's share, in calls a second
                      type: number
                      minimum: 0
                    cpuUtilizationTarget:
                      description: A fraction of the requested CPU
                      type: number
                      minimum: 0.01
                      maximum: 1
                    maxP99LatencyMs:
                      type: number
                      minimum: 0
                    recommendOnly:
                      description: Record scaling decisions without acting on them
                      type: boolean
                    scaleUpSeconds:
                      description: How long a requirement must be broken before replicas are added; 30 by default
                      type: integer
                      minimum: 1
                      maximum: 3600
                    scaleDownSeconds:
                      description: How long the load must be low before replicas are removed; 300 by default
                      type: integer
                      minimum: 1
                      maximum: 3600
                  description: What the scaler enforces
              required:
                - deployment
                - revision
                - classKey
                - functions
            status:
              type: object
              properties:
                state:
                  type: string
                  enum:
                    - Pending
                    - Applying
                    - Progressing
                    - Available
                    - Degraded
                reason:
                  description: One word, such as CrashLoopBackOff
                  type: string
                message:
                  type: string
                observedGeneration:
                  description: The generation of the spec that this status describes
                  type: integer
                revision:
                  description: The revision that this status describes
                  type: integer
                ready:
                  description: Ready and wanted replicas of all workloads, such as 2/3
                  type: string
                functions:
                  type: array
                  items:
                    type: object
                    properties:
                      state:
                        type: string
                        enum:
                          - Pending
                          - Applying
                          - Progressing
                          - Available
                          - Degraded
                      reason:
                        description: One word, such as CrashLoopBackOff
                        type: string
                      message:
                        type: string
                      replicas:
                        type: integer
                        description: How many replicas should run
                      readyReplicas:
                        type: integer
                      address:
                        description: The Service's IP address and port
                        type: string
                      key:
                        type: string
                      workload:
                        type: string
                        description: The name of the Deployment or Knative Service
                      autoscaler:
                        type: string
                        enum:
                          - none
                          - hpa
                          - knative
                        description: What adds replicas beyond the number that the scaler decided on
                      url:
                        description: The address of a Knative Service inside the cluster
                        type: string
                      nodes:
                        description: The nodes of its pods
                        type: array
                        items:
                          type: string
                      volumeNode:
                        description: The node of the replica, if the function has volumes
                        type: string
                    required:
                      - state
                      - replicas
                      - readyReplicas
                      - key
                      - workload
                      - autoscaler
                store:
                  type: object
                  properties:
                    state:
                      type: string
                      enum:
                        - Pending
                        - Applying
                        - Progressing
                        - Available
                        - Degraded
                    reason:
                      description: One word, such as CrashLoopBackOff
                      type: string
                    message:
                      type: string
                    replicas:
                      type: integer
                      description: How many replicas should run
                    readyReplicas:
                      type: integer
                    address:
                      description: The Service's IP address and port
                      type: string
                  required:
                    - state
                    - replicas
                    - readyReplicas
                conditions:
                  description: Available, for kubectl wait
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      reason:
                        type: string
                      message:
                        type: string
                      lastTransitionTime:
                        type: string
                        format: date-time
                      observedGeneration:
                        type: integer
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                scaling:
                  description: The scaler's latest decision, by function key. Ignored if requirements.recommendOnly is set
                  type: object
                  additionalProperties:
                    type: object
                    properties:
                      replicas:
                        type: integer
                        minimum: 0
                        description: Kept within the function's limits; the minimum under an autoscaler
                      reason:
                        type: string
                        description: The measurements and arithmetic behind the decision
                      decidedAt:
                        type: string
                        format: date-time
                      history:
                        description: The latest decisions, newest first
                        maxItems: 5
                        type: array
                        items:
                          type: object
                          properties:
                            action:
                              type: string
                              enum:
                                - up
                                - down
                                - limit
                                - pause
                              description: "limit: at the maximum. pause: more replicas did not help"
                            cause:
                              description: The requirement that was broken
                              type: string
                              enum:
                                - latency
                                - throughput
                                - cpu
                                - availability
                            from:
                              type: integer
                              minimum: 0
                            to:
                              type: integer
                              minimum: 0
                            isApplied:
                              type: boolean
                              description: False for a recommendation
                            reason:
                              type: string
                            decidedAt:
                              type: string
                              format: date-time
                            revision:
                              type: integer
                            severity:
                              type: number
                              description: The factor by which the requirement was missed
                            rps:
                              type: number
                              description: Successful calls a second
                            replicaRps:
                              type: number
                              description: Calls a second for each replica when a requirement last broke
                            futileSteps:
                              type: integer
                              description: How many increases in a row had not helped
                          required:
                            - action
                            - from
                            - to
                            - isApplied
                            - reason
                            - decidedAt
                            - revision
                            - severity
                            - rps
                            - replicaRps
                            - futileSteps
                    required:
                      - replicas
                      - reason
                      - decidedAt
              required:
                - state
              default:
                state: Pending
          x-kubernetes-validations:
            - rule: size(self.metadata.name) <= 63
              message: the name must have at most 63 characters
