import type { DoctorFinding } from "@pi-controller/feature/doctor";
import { findBusyPorts, type RootAccess } from "@pi-controller/hosts";
import type { ExaminedMachine } from "./examined-machine.ts";
import { failed, ok, skipped, warning } from "./finding.ts";
import { outputOf, unitState } from "./programs.ts";

const OTHER_FIREWALLS = ["ufw", "firewalld"];

export async function checkWifiPowerSaving({ access }: ExaminedMachine): Promise<DoctorFinding> {
  const adapters = await connectedAdapters(access);
  if (adapters.length === 0) return skipped("Wi-Fi is not in use.");
  for (const adapter of adapters) {
    if (!(await outputOf(access, "iw", "dev", adapter, "get", "power_save")).endsWith(": on")) continue;
    return warning(
      `Power saving is on for ${adapter}. The node responds slowly, and may be reported as down.`,
      "Run: sudo nmcli connection modify PROFILE wifi.powersave 2, and reconnect. `nmcli connection` lists the profiles.",
    );
  }
  return ok("Power saving is off.");
}

export async function checkMulticast({ countMulticastNeighbours }: ExaminedMachine): Promise<DoctorFinding> {
  if (countMulticastNeighbours === undefined)
    return skipped("The peer does not use multicast on the network.");
  const count = await countMulticastNeighbours();
  if (count > 0)
    return ok(`${count} other ${count === 1 ? "machine answers" : "machines answer"} multicast DNS.`);
  return warning(
    "No other machine answers multicast DNS, so nodes may not find each other.",
    "Check the network connection, and allow UDP port 5353. On the router, turn off client isolation and IGMP snooping.",
  );
}

export async function checkPorts({ access, peer }: ExaminedMachine): Promise<DoctorFinding> {
  const ports = peer.ports.join(" and ");
  if (!peer.isRunning) {
    const [busy] = await findBusyPorts(access, peer.ports);
    return busy === undefined
      ? failed("The peer is not running. Its ports are free.", "`pi-controller status` shows why.")
      : failed(
          `The peer is not responding, and port ${busy.port} is in use by ${busy.program ?? "a program"}.`,
          "Stop that program, or change port or mesh-port in /etc/pi-controller/config.yaml.",
        );
  }
  for (const firewall of OTHER_FIREWALLS) {
    if ((await unitState(access, `${firewall}.service`)) !== "active") continue;
    return warning(
      `The peer listens on ports ${ports}, but ${firewall} may block them.`,
      `Allow TCP ports ${ports} and UDP port 5353 in ${firewall}.`,
    );
  }
  return ok(`The peer listens on ports ${ports}.`);
}

async function connectedAdapters(access: RootAccess): Promise<readonly string[]> {
  if (!(await access.exists("/sys/class/ieee80211"))) return [];
  // Each adapter has a section that starts with `Interface wlan0`, and has an `ssid` line while it is connected.
  const sections = (await outputOf(access, "iw", "dev")).split(/^\s*Interface /m).slice(1);
  return sections.filter((text) => /^\s*ssid /m.test(text)).map((text) => text.split("\n", 1)[0] ?? "");
}
