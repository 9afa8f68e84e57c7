// The only changes that a card's settings can make as root. Validated values reach programs as arguments, and files as
// text; no shell sees them.
import { pbkdf2Sync } from "node:crypto";
import { type RootAccess, runChecked } from "@pi-controller/hosts";
import { TAKEN } from "./card-reader.ts";
import type { Wifi } from "./card-settings.ts";

const WIFI_FILE = "/etc/NetworkManager/system-connections/pi-controller.nmconnection";
const TIME_FILE = "/etc/systemd/timesyncd.conf.d/pi-controller.conf";
const SSH_FILE = "/etc/ssh/sshd_config.d/pi-controller.conf";
const SSH_KEYS = "/etc/ssh/pi-controller-keys";
/** The first user of Raspberry Pi OS, whatever it has been renamed to. */
const FIRST_USER = "1000";

/** Sets the host name, which also becomes the node's name when it joins a mesh. */
export async function setHostName(access: RootAccess, name: string): Promise<void> {
  const hosts = (await access.read("/etc/hosts")) ?? "127.0.0.1\tlocalhost\n";
  const others = hosts.split("\n").filter((line) => line !== "" && !/^127\.0\.1\.1\s/.test(line));
  // Repeated at every boot, because cloud-init writes its own name there.
  await replace(access, "/etc/hosts", `${[...others, `127.0.1.1\t${name}`].join("\n")}\n`, 0o644);
  if (!(await replace(access, "/etc/hostname", `${name}\n`, 0o644))) return;
  await runChecked(access, "hostname", [name]);
  await restart(access, "avahi-daemon.service");
}

/** @throws Error when the system has no NetworkManager, the radio cannot be turned on, or the password was taken for another network */
export async function setWifi(access: RootAccess, wifi: Wifi): Promise<void> {
  if (!(await access.exists("/etc/NetworkManager"))) {
    throw new Error("NetworkManager is required, but is not installed");
  }
  await setCountry(access, wifi.country);
  // Written as numbers, so that no character of the name is parsed as syntax.
  const name = `ssid=${[...Buffer.from(wifi.name)].join(";")};`;
  const lines = [
    ...["[connection]", "id=pi-controller", "uuid=8d1f6a52-6a0e-4c3b-9a57-2f3c1c4f7e90", "type=wifi"],
    // 0 means without limit.
    ...["autoconnect-retries=0", ""],
    ...["[wifi]", "mode=infrastructure", name, `hidden=${wifi.hidden}`, ""],
  ];
  if (wifi.password !== undefined) {
    const key =
      wifi.password.value === TAKEN ? await keptKey(access, name) : keyOf(wifi.password.value, wifi.name);
    lines.push("[wifi-security]", "key-mgmt=wpa-psk", `psk=${key}`, "");
  }
  const isChanged = await replace(access, WIFI_FILE, lines.join("\n"), 0o600);
  if (isChanged) await access.run("nmcli", ["connection", "reload"]);
  // Raspberry Pi OS comes with this switch off, and Imager leaves it off when it only sets the country.
  await runChecked(access, "nmcli", ["radio", "wifi", "on"]);
  // If this attempt fails, pi-controller-wifi.timer repeats it.
  if (isChanged) await access.run("nmcli", ["--wait", "0", "connection", "up", "pi-controller"]);
}

/** Raspberry Pi OS keeps Wi-Fi off until the country is set. */
async function setCountry(access: RootAccess, country: string): Promise<void> {
  const running = (await access.read("/proc/cmdline")) ?? "";
  if (running.split(/\s/).includes(`cfg80211.ieee80211_regdom=${country}`)) return;
  if (await access.exists("/usr/bin/raspi-config")) {
    await runChecked(access, "raspi-config", ["nonint", "do_wifi_country", country]);
  } else {
    await access.run("iw", ["reg", "set", country]);
  }
}

/** Derives the WPA key from password and network name, so that the password itself is not stored. */
function keyOf(password: string, name: string): string {
  return password.length === 64
    ? password.toLowerCase()
    : pbkdf2Sync(password, name, 4096, 32, "sha1").toString("hex");
}

async function keptKey(access: RootAccess, name: string): Promise<string> {
  const lines = ((await access.read(WIFI_FILE)) ?? "").split("\n");
  const key = lines.find((line) => line.startsWith("psk="))?.slice("psk=".length);
  if (key !== undefined && lines.includes(name)) return key;
  throw new Error("the Pi has no saved password for this network. Replace `taken` with the password");
}

export async function setTimeServers(access: RootAccess, servers: readonly string[]): Promise<void> {
  const changed = await replace(access, TIME_FILE, `[Time]\nNTP=${servers.join(" ")}\n`, 0o644);
  if (changed) await restart(access, "systemd-timesyncd.service");
}

/** Replaces the keys from the card that may log in as the first user. Keys in that user's home directory stay. */
export async function setSshKeys(access: RootAccess, keys: readonly string[]): Promise<void> {
  const { exitCode, stdout } = await access.run("getent", ["passwd", FIRST_USER]);
  const [name = "", , , , , , shell = ""] = stdout.trim().split(":");
  if (exitCode !== 0 || name === "") throw new Error("this system has no user account to log in to yet");
  await replace(access, `${SSH_KEYS}/${FIRST_USER}`, `${keys.join("\n")}\n`, 0o644);
  // Until a password has been chosen, the user may have no shell.
  if (/\/(?:nologin|false)$/.test(shell)) await runChecked(access, "usermod", ["--shell", "/bin/bash", name]);
  const places = `.ssh/authorized_keys .ssh/authorized_keys2 ${SSH_KEYS}/%U`;
  if (!(await replace(access, SSH_FILE, `AuthorizedKeysFile ${places}\n`, 0o644))) return;
  await runChecked(access, "systemctl", ["enable", "ssh.service"]);
  await runChecked(access, "systemctl", ["--no-block", "reload-or-restart", "ssh.service"]);
}

/** @returns false if the file already has that text */
async function replace(access: RootAccess, path: string, text: string, mode: number): Promise<boolean> {
  if ((await access.read(path)) === text) return false;
  await access.write(path, text, mode);
  return true;
}

/** Does not wait: during boot, other units wait for this program. */
async function restart(access: RootAccess, unit: string): Promise<void> {
  await access.run("systemctl", ["--no-block", "try-restart", unit]);
}
