# A cluster template that replaces Flannel with the CNI project's bridge plug-in. As with other plug-ins, a DaemonSet installs
# the programs and their configuration. The test image lacks the programs, so they come from the machine's test tools.
name: bridge-network
server:
  flannel-backend: none
  disable-network-policy: true
manifests:
  - name: network
    content: |
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: { name: bridge-network, namespace: kube-system }
      spec:
        selector: { matchLabels: { app: bridge-network } }
        template:
          metadata: { labels: { app: bridge-network } }
          spec:
            hostNetwork: true
            terminationGracePeriodSeconds: 0
            tolerations: [{ operator: Exists }]
            containers:
              - name: install
                image: docker.io/library/test-tools:1
                securityContext: { capabilities: { add: [NET_ADMIN] } }
                env: [{ name: OWN, valueFrom: { fieldRef: { fieldPath: status.hostIP } } }]
                command:
                  - sh
                  - -ec
                  - |
                    cp -f /tools/bridge /tools/host-local /tools/loopback /cni-bin
                    for node in NODE_ADDRESSES; do
                      [ $node = $OWN ] || ip route replace 10.42.${node##*.}.0/24 via $node
                    done
                    echo '{ "cniVersion": "1.0.0", "name": "pods", "plugins": [{
                      "type": "bridge", "bridge": "cni0", "isDefaultGateway": true,
                      "ipam": { "type": "host-local", "subnet": "10.42.'${OWN##*.}'.0/24" }
                    }] }' > /cni-conf/10-bridge.conflist
                    exec sleep infinity
                volumeMounts:
                  - { name: tools, mountPath: /tools, readOnly: true }
                  - { name: bin, mountPath: /cni-bin }
                  - { name: conf, mountPath: /cni-conf }
            volumes:
              - { name: tools, hostPath: { path: /opt/kubernetes-tools } }
              - { name: bin, hostPath: { path: /opt/cni/bin, type: DirectoryOrCreate } }
              - { name: conf, hostPath: { path: /etc/cni/net.d, type: DirectoryOrCreate } }
