#!/bin/sh
# quick-start.sh SERVER AGENT...: follows K3s' quick start over SSH, one machine after another: install the program, its
# images and its unit, start it, and take the server's token to the agents. The files are in the working directory.
set -eu
images=/var/lib/rancher/k3s/agent/images

on() {
  machine=$1
  shift
  ssh -q -o BatchMode=yes -o StrictHostKeyChecking=no "root@$machine" "$@"
}

# install MACHINE ARGUMENTS: does what K3s' install script does. Like that, it returns when K3s tells systemd that it is ready.
install() {
  on "$1" "cat > /usr/local/bin/k3s && chmod 755 /usr/local/bin/k3s" < k3s
  on "$1" "mkdir -p $images && cat > $images/images.tar.zst" < images.tar.zst
  on "$1" "cat > /etc/systemd/system/k3s.service && systemctl daemon-reload && systemctl enable -q --now k3s" << UNIT
[Service]
Type=notify
ExecStart=/usr/local/bin/k3s $2
KillMode=process
Delegate=yes
TimeoutStartSec=0
Restart=always

[Install]
WantedBy=multi-user.target
UNIT
}

server=$1
shift
install "$server" server
token=$(on "$server" "cat /var/lib/rancher/k3s/server/node-token")
for agent in "$@"; do install "$agent" "agent --server https://$server:6443 --token $token"; done

wanted=$(($# + 1))
on "$server" "until [ \"\$(k3s kubectl get nodes | grep -c ' Ready ')\" = $wanted ]; do sleep 0.2; done"
