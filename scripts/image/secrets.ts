// Finds what a booted or customised system has, and a public image must not.
import type { Ext4Partition, FatPartition } from "./file-systems.ts";

/** Files of the system partition that hold a secret if their text matches. */
const SYSTEM_FILES: readonly (readonly [path: string, secret: RegExp, what: string])[] = [
  ["/etc/machine-id", /^[0-9a-f]{32}/, "a machine id"],
  ["/var/lib/dbus/machine-id", /^[0-9a-f]{32}/, "a machine id"],
  ["/var/lib/systemd/random-seed", /[^]/, "a random seed"],
  ["/var/lib/systemd/credential.secret", /[^]/, "systemd's key for credentials"],
  // Anything but the marks of a locked account.
  ["/etc/shadow", /^[^:\n]+:(?![!*]+:)/m, "a password, or an account that needs none"],
  ["/etc/shadow-", /\$/, "a password"],
  ["/etc/wpa_supplicant/wpa_supplicant.conf", /^\s*psk=/m, "a Wi-Fi password"],
];

/** Folders of the system partition whose entries are secrets if their names match. */
const SYSTEM_FOLDERS: readonly (readonly [path: string, secret: RegExp, what: string])[] = [
  ["/etc/ssh", /^ssh_host_.*_key$/, "an SSH host key"],
  ["/etc/NetworkManager/system-connections", /./, "a saved network"],
  ["/var/lib/cloud/instances", /./, "settings that cloud-init has applied"],
  ["/var/lib/pi-controller", /./, "the data of a node"],
];

const SSH_SECRET = /^(?:authorized_keys|id_)/;
/** Files on the boot partition that only exist to give a system its user, network or mesh. */
const SETTINGS_FILE =
  /^(?:userconf|firstrun\.sh|custom\.toml|rpi-preseed\.toml|wpa_supplicant\.conf|setup-code|join-token|pi-controller\.ya?ml)/i;
/** Raspberry Pi OS comes with these, and has examples of secrets in their comments. */
const CLOUD_INIT_FILES = ["user-data", "network-config"];
/** Raspberry Pi OS 13 keeps its networks here. */
const NETPLAN = "/etc/netplan";
const YAML_SECRET = /^[^#\n]*(?:passw(?:or)?d|ssh_authorized_keys|ssh_keys)["']?\s*:/m;

/** @returns a line for each secret, with its kind and place but not its value */
export async function findSecrets(system: Ext4Partition, boot: FatPartition): Promise<string[]> {
  return [...(await findInSystem(system)), ...(await findOnBootPartition(boot))];
}

async function findInSystem(system: Ext4Partition): Promise<string[]> {
  const found: string[] = [];
  for (const [path, secret, what] of SYSTEM_FILES) {
    if (secret.test((await system.read(path))?.toString() ?? "")) found.push(`${what}: ${path}`);
  }
  for (const name of await system.list(NETPLAN)) {
    const text = (await system.read(`${NETPLAN}/${name}`))?.toString() ?? "";
    if (YAML_SECRET.test(text)) found.push(`a Wi-Fi password: ${NETPLAN}/${name}`);
  }
  const homes = ["/root", ...(await system.list("/home")).map((name) => `/home/${name}`)];
  const sshFolders = homes.map((home) => [`${home}/.ssh`, SSH_SECRET, "an SSH key"] as const);
  for (const [path, secret, what] of [...SYSTEM_FOLDERS, ...sshFolders]) {
    const names = (await system.list(path)).filter((name) => secret.test(name));
    found.push(...names.map((name) => `${what}: ${path}/${name}`));
  }
  return found;
}

async function findOnBootPartition(boot: FatPartition): Promise<string[]> {
  const names = (await boot.list()).filter((name) => SETTINGS_FILE.test(name));
  for (const name of CLOUD_INIT_FILES) {
    if (YAML_SECRET.test((await boot.read(name))?.toString() ?? "")) names.push(name);
  }
  return names.map((name) => `somebody's settings: ${name} on the boot partition`);
}
