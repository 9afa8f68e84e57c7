import { type Clock, pick, type Random, randomInteger } from "@pi-controller/runtime";
import { KERNEL_UNIT } from "../contract/index.ts";
import type { Journal } from "./journal.ts";
import { SimulatedJournal, type SimulatedLine } from "./simulated-journal.ts";

const kernel = { unit: KERNEL_UNIT, identifier: "kernel", facility: 0 };
const ssh = { unit: "ssh.service", identifier: "sshd", pid: 612, facility: 4 };
const cron = { unit: "cron.service", identifier: "CRON", pid: 488, facility: 9 };
const network = { unit: "NetworkManager.service", identifier: "NetworkManager", pid: 531, facility: 3 };
const sensors = { unit: "sensors.service", identifier: "python3", pid: 904, facility: 3 };

const SAMPLES: readonly SimulatedLine[] = [
  { ...kernel, message: "brcmfmac: brcmf_cfg80211_set_power_mgmt: power save disabled" },
  { ...kernel, severity: 4, message: "w1_master_driver w1_bus_master1: search found no devices" },
  { ...ssh, message: "Accepted publickey for pi from 192.0.2.10 port 50022 ssh2" },
  { ...ssh, message: "pam_unix(sshd:session): session closed for user pi" },
  { ...cron, message: "(root) CMD (cd / && run-parts --report /etc/cron.hourly)" },
  { ...network, severity: 5, message: "dhcp4 (wlan0): state changed new lease, address=192.0.2.21" },
  { ...sensors, message: "Published 3 simulated readings" },
  { ...sensors, severity: 7, message: "Polling I2C bus 1" },
  {
    ...sensors,
    severity: 3,
    message:
      'Traceback (most recent call last):\n  File "sensors.py", line 42, in poll\nOSError: Remote I/O error',
  },
];
const HISTORY_MS = 3_600_000;
const MAX_PAUSE_MS = 10_000;

/** The journal of a simulated machine: an hour of typical lines, and a new one every few seconds. */
export function sampleJournal(clock: Clock, random: Random): Journal {
  let nextMs = Number.NEGATIVE_INFINITY;
  function source(): SimulatedLine[] {
    const lines: SimulatedLine[] = [];
    nextMs = Math.max(nextMs, clock.now() - HISTORY_MS);
    while (nextMs <= clock.now()) {
      lines.push({ message: "", ...pick(random, SAMPLES), timeMs: nextMs });
      nextMs += 1 + randomInteger(random, MAX_PAUSE_MS);
    }
    return lines;
  }
  return new SimulatedJournal(clock, { source });
}
