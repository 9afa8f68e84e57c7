# What `npm run container` makes: in a registry that the cluster reaches, or imported on each node.
image: pi-controller:latest

# Labels of the nodes that run it, such as `kubernetes.io/arch: arm64`. All do when there are none.
nodeSelector: {}

# Taints that do not keep it away.
tolerations: []

# Outranks all apps, so that a full node never evicts it. Empty for the default priority.
priorityClassName: system-node-critical

# What another device plugin offers, such as `squat.ai/gpio: 1`, in place of the one that is installed with this.
devices: {}

# Settings by their names in the manual's "All settings", such as `port: 443`.
settings: {}

# The Secret whose `join-token` new nodes join with.
joinTokenSecret: pi-controller-join-token

# Where the kubelet of each node keeps its data, such as `/var/lib/k0s/kubelet`.
kubeletDirectory: /var/lib/kubelet

# Where each node keeps its identity and data.
dataDirectory: /var/lib/pi-controller
