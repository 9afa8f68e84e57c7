version: v2
modules:
  - path: proto
    lint:
      use: [STANDARD, COMMENT_SERVICE, COMMENT_RPC, COMMENT_MESSAGE, COMMENT_ENUM]
      # The product's specification fixes the names of these two services, and of their methods' messages.
      ignore_only:
        SERVICE_SUFFIX: &specified
          - proto/pi_controller/v1/node_agent.proto
          - proto/pi_controller/v1/control_plane.proto
        RPC_REQUEST_STANDARD_NAME: *specified
        RPC_RESPONSE_STANDARD_NAME: *specified
        RPC_REQUEST_RESPONSE_UNIQUE: *specified
  - path: third-party
    lint:
      ignore: [third-party]
