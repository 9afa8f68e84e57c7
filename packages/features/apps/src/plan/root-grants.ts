import { isWithin } from "../files/index.ts";
import type { ComposeService } from "./compose-config.ts";
import type { Mount } from "./mounts.ts";

/** The capabilities with which a container can take over its node. */
const ROOT_CAPABILITIES = new Set([
  "ALL",
  "BPF",
  "DAC_READ_SEARCH",
  "MAC_ADMIN",
  "MAC_OVERRIDE",
  "SYS_ADMIN",
  "SYS_BOOT",
  "SYS_MODULE",
  "SYS_PTRACE",
  "SYS_RAWIO",
]);
/** Mounting a socket read-only does not restrict what is sent through it. */
const SOCKETS = [
  ["docker.sock", "Docker's socket"],
  ["containerd/containerd.sock", "containerd's socket"],
  ["k3s/containerd/containerd.sock", "the cluster's containerd socket"],
  ["podman/podman.sock", "Podman's socket"],
  ["dbus/system_bus_socket", "the system's D-Bus"],
  ["systemd/private", "systemd's socket"],
] as const;
/** Where root's programs and settings are. */
const SYSTEM_FOLDERS = [
  ..."/bin /boot /etc /lib /proc /root/.ssh /run /sbin /sys /usr /var/spool".split(" "),
  ..."/var/lib/docker /var/lib/dpkg /var/lib/pi-controller /var/lib/rancher".split(" "),
];
/** Reading these is enough. */
const KEY_PATHS = ["/etc/shadow", "/etc/ssh", "/root/.ssh", "/var/lib/pi-controller", "/var/lib/rancher"];
const CLOCK_FILES = ["/etc/localtime", "/etc/timezone"];
const RAW_DEVICE =
  /^\/dev(?:$|\/(?:k?mem$|port$|sd[a-z]|vd[a-z]|mmcblk|nvme|dm-|disk(?:\/|$)|mapper(?:\/|$)))/;

/** Lists what lets a service become root on its node, or removes a barrier to that. */
export function rootGrantsOf(service: ComposeService, mounts: readonly Mount[]): string[] {
  const capabilities = service.cap_add.map((name) => name.toUpperCase().replace(/^CAP_/, ""));
  const namespaces = (["pid", "ipc", "cgroup", "userns_mode"] as const).filter(
    (key) => service[key] === "host",
  );
  const grants = [
    service.privileged && "privileged mode",
    [...service.pre_start, ...service.post_start, ...service.pre_stop].some(({ privileged }) => privileged) &&
      "a privileged hook",
    service.use_api_socket && "Docker's socket",
    ...capabilities.filter((name) => ROOT_CAPABILITIES.has(name)).map((name) => `the capability ${name}`),
    capabilities.includes("NET_ADMIN") && service.network_mode === "host" && "control of the node's network",
    ...namespaces.map((key) => `${key}: host`),
    ...service.security_opt
      .filter((option) => /[:=](?:unconfined|disable)$/.test(option))
      .map((option) => `security_opt: ${option}`),
    ...service.device_cgroup_rules
      .filter((rule) => /^(?:[ab]|c (?:\*|1):)/.test(rule))
      .map((rule) => `device_cgroup_rules: ${rule}`),
    ...service.devices
      .filter(({ source }) => RAW_DEVICE.test(source))
      .map(({ source }) => `raw access to ${source}`),
    ...service.volumes_from
      .filter((source) => source.startsWith("container:"))
      .map((source) => `the mounts of ${source}`),
    ...mounts.filter(({ kind }) => kind === "host").flatMap(grantsOfMount),
  ];
  return [...new Set(grants.filter((grant) => grant !== false))];
}

function grantsOfMount({ source, isReadOnly }: Mount): string[] {
  const path = source.replace(/^\/var\/run(?=\/|$)/, "/run");
  const touches = (other: string): boolean => isWithin(path, other) || isWithin(other, path);
  if (path === "/") return ["the node's whole file system"];
  const socket = SOCKETS.find(([name]) => isWithin(`/run/${name}`, path));
  if (socket !== undefined) return [socket[1]];
  if (RAW_DEVICE.test(path)) return [`raw access to ${source}`];
  if (!isReadOnly && !CLOCK_FILES.includes(path) && SYSTEM_FOLDERS.some(touches))
    return [`write access to ${source}`];
  return KEY_PATHS.some(touches) ? [`the keys in ${source}`] : [];
}
