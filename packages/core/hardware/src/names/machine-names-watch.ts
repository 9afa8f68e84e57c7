import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { connect } from "node:net";
import { hostname } from "node:os";
import { isDeepStrictEqual } from "node:util";
import {
  backgroundService,
  type Clock,
  Emitter,
  type Logger,
  lastingInterfaces,
  repeat,
  type Service,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { type MachineNames, machineNames } from "./machine-names.ts";

interface Components {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Defaults to `readMachineNames`. */
  readonly read?: () => Promise<MachineNames>;
}

/** Names and addresses change without notification: a new network, `hostnamectl`, or an mDNS name conflict. */
const INTERVAL_MS = 10_000;
const NONE = machineNames({ hostName: "", mdnsName: undefined, searchDomains: [], interfaces: {} });

export interface MachineNamesWatch extends Service {
  /** The most recently found names; empty before `start`. */
  current(): MachineNames;
  observe(listener: () => void): Unsubscribe;
}

export function machineNamesWatch({ clock, logger, read = readMachineNames }: Components): MachineNamesWatch {
  const changes = new Emitter<void>((error) =>
    logger.error({ error }, "A listener for this machine's names failed"),
  );
  let current = NONE;

  async function look(): Promise<void> {
    const found = await read();
    if (isDeepStrictEqual(found, current)) return;
    current = found;
    changes.emit();
  }

  const service = backgroundService("machine-names", async (timers) => {
    const onError = (error: unknown) => logger.error({ error }, "Failed to look up this machine's names");
    await look();
    timers.add(repeat(clock, INTERVAL_MS, look, onError));
  });
  return { ...service, current: () => current, observe: (listener) => changes.on(listener) };
}

/** Avahi's line-based request/response socket, for clients without D-Bus. */
const AVAHI_SOCKET = "/run/avahi-daemon/socket";
const AVAHI_WITHIN_MS = 1_000;
const MAX_ANSWER_LENGTH = 1_000;
const MAX_QUESTIONS = 4;

/** Reads this machine's current names and addresses, omitting any that cannot be determined. */
export async function readMachineNames(): Promise<MachineNames> {
  const interfaces = lastingInterfaces();
  const known = { hostName: hostname(), searchDomains: await readSearchDomains(), interfaces };
  const { addresses } = machineNames({ ...known, mdnsName: undefined });
  const questions = existsSync(AVAHI_SOCKET) ? addresses.slice(0, MAX_QUESTIONS) : [];
  // Query in parallel: Avahi does not serve every interface, and is slow to report that.
  const answers = await Promise.all(questions.map(askAvahi));
  return machineNames({ ...known, mdnsName: answers.find((answer) => answer !== undefined) });
}

async function readSearchDomains(): Promise<readonly string[]> {
  return searchDomainsIn(await readFile("/etc/resolv.conf", "utf8").catch(() => ""));
}

/** Returns the domains of the last `search` or `domain` line, which takes precedence (resolv.conf(5)). */
export function searchDomainsIn(resolvConf: string): readonly string[] {
  const lines = [...resolvConf.matchAll(/^(?:search|domain)[ \t]+(.*)$/gm)];
  const domains = (lines.at(-1)?.[1] ?? "").split(/[ \t]+/);
  return domains.filter((domain) => /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?\.?$/i.test(domain));
}

/** Looks up the mDNS name of a local address. After a name conflict, no file or setting contains that name. */
function askAvahi(address: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    let text = "";
    const socket = connect(AVAHI_SOCKET, () => socket.write(`RESOLVE-ADDRESS ${address}\n`));
    const timer = setTimeout(() => socket.destroy(), AVAHI_WITHIN_MS);
    socket.setEncoding("utf8");
    socket.on("data", (part: string) => {
      text += part;
      if (text.includes("\n") || text.length > MAX_ANSWER_LENGTH) socket.destroy();
    });
    // Avahi is not running, or denies access.
    socket.on("error", () => {});
    socket.on("close", () => {
      clearTimeout(timer);
      resolve(/^\+ \d+ \d+ (\S+\.local)\n/i.exec(text)?.[1]);
    });
  });
}
