import {
  enableUnit,
  type RootAccess,
  removeUnit,
  runChecked,
  UNIT_FOLDER,
  UNIT_MARK,
} from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { hasKeepalived } from "./install-keepalived.ts";
import type { SharedAddress } from "./schemas.ts";

const FOLDER = "/var/lib/pi-controller-address";
const SETTINGS = `${FOLDER}/keepalived.conf`;
const CHECK = `${FOLDER}/page-answers`;
const DEPRECATE = `${FOLDER}/deprecate-address`;
const UNIT = "pi-controller-address.service";

export function sharesAddress(access: Pick<RootAccess, "exists">): Promise<boolean> {
  return access.exists(FOLDER);
}

/** Runs its own keepalived, so one that an admin has set up is not affected. */
export async function shareAddress(access: RootAccess, shared: SharedAddress | null): Promise<void> {
  if (shared === null) {
    await removeUnit(access, UNIT);
    await access.remove(FOLDER);
    return;
  }
  if (!(await hasKeepalived(access))) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      "A virtual address needs keepalived, which is not installed on this machine: sudo apt install keepalived",
    );
  }
  const texts = [
    [CHECK, checkText(shared), 0o755],
    [DEPRECATE, deprecationScript(shared), 0o755],
    [SETTINGS, settingsText(shared), 0o644],
    [`${UNIT_FOLDER}/${UNIT}`, UNIT_TEXT, 0o644],
  ] as const;
  const changed = new Set<string>();
  for (const [path, text, mode] of texts) {
    if ((await access.read(path)) === text) continue;
    await access.write(path, text, mode);
    changed.add(path);
  }
  const runs = (await access.run("systemctl", ["is-active", UNIT])).exitCode === 0;
  if (!runs) {
    await enableUnit(access, UNIT);
    await runChecked(access, "systemctl", ["start", UNIT]);
  } else if (changed.has(DEPRECATE)) {
    // keepalived runs that script only when it becomes the master, which a reload does not repeat.
    await runChecked(access, "systemctl", ["stop", UNIT]);
    await runChecked(access, "systemctl", ["start", UNIT]);
  } else if (changed.size > 0) {
    // The address does not move during a reload.
    await runChecked(access, "systemctl", ["reload", UNIT]);
  }
}

/**
 * keepalived.conf(5). Machines use unicast, so other routers with the same id on the network do not interfere. The holder
 * of the address keeps it when a machine with a higher priority returns, because users are logged in there.
 */
function settingsText({ address, interface: device, own, peers, priority, routerId }: SharedAddress): string {
  return `# Written by Pi-Controller, which also removes it.
global_defs {
  enable_script_security
  script_user nobody nogroup
}

vrrp_script page {
  script "${CHECK}"
  interval 1
  timeout 3
  fall 3
  rise 2
}

vrrp_instance pi_controller {
  state BACKUP
  nopreempt
  interface ${device}
  virtual_router_id ${routerId}
  priority ${priority}
  advert_int 1
  unicast_src_ip ${own}
  unicast_peer {
${peers.map((peer) => `    ${peer}\n`).join("")}  }
  virtual_ipaddress {
    ${address}/32
  }
  track_script {
    page
  }
  notify_master "${DEPRECATE}" root
}
`;
}

/**
 * Marks the address as deprecated while this machine has it. It works as before, but flannel skips it; otherwise flannel would
 * prefer it to a leased address, and lose its pods' traffic when the address moves. keepalived can set this only for IPv6.
 */
function deprecationScript({ address, interface: device }: SharedAddress): string {
  return `#!/bin/sh
PATH=/usr/sbin:/usr/bin:/sbin:/bin
# "change" would add an address that is missing.
[ -z "$(ip -4 address show dev ${device} to ${address}/32)" ] ||
  ip address change ${address}/32 dev ${device} preferred_lft 0
`;
}

/** A health check in bash, which every Debian has. It fails on a node that has left its mesh, which lacks this route. */
function checkText({ page }: SharedAddress): string {
  return `#!/bin/bash
exec 3<>/dev/tcp/${page.address}/${page.port} || exit 1
printf 'GET /api/v2/session HTTP/1.0\\r\\nHost: localhost\\r\\n\\r\\n' >&3
read -r -t 2 _ status _ <&3
# 308 where it listens at this address alone, and so takes this for another machine.
[ "$status" = 200 ] || [ "$status" = 308 ]
`;
}

const UNIT_TEXT = `${UNIT_MARK}
[Unit]
Description=Virtual address of the mesh
After=network-online.target
Wants=network-online.target

[Service]
ExecStart=/usr/sbin/keepalived --dont-fork --log-console --vrrp --use-file=${SETTINGS} --pid=/run/pi-controller-address.pid --vrrp_pid=/run/pi-controller-address-vrrp.pid
ExecReload=/bin/kill -HUP $MAINPID
KillMode=mixed
TimeoutStopSec=5
Restart=always
RestartSec=1

[Install]
WantedBy=multi-user.target
`;
