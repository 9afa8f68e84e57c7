import { readFile } from "node:fs/promises";
import { connect } from "node:net";
import { hostname } from "node:os";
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
  /** `readMachineNames` when left out. */
  readonly read?: () => Promise<MachineNames>;
}

/** Names and addresses change without a word: another network, `hostnamectl`, a namesake that mDNS finds. */
const INTERVAL_MS = 10_000;
const NONE = machineNames({ hostName: "", mdnsName: undefined, searchDomains: [], interfaces: {} });

export interface MachineNamesWatch extends Service {
  /** As they were found last; none before the start. */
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
    if (JSON.stringify(found) === JSON.stringify(current)) return;
    current = found;
    changes.emit();
  }

  const service = backgroundService("machine-names", async (timers) => {
    const onError = (error: unknown) => logger.error({ error }, "Looking for this machine's names failed");
    await look();
    timers.add(repeat(clock, INTERVAL_MS, look, onError));
  });
  return { ...service, current: () => current, observe: (listener) => changes.on(listener) };
}

/** Where Avahi answers programs that do without D-Bus: a line with a question, a line with the answer. */
const AVAHI_SOCKET = "/run/avahi-daemon/socket";
const AVAHI_WITHIN_MS = 1_000;
const MAX_ANSWER_LENGTH = 1_000;
const MAX_QUESTIONS = 4;

/** All names and addresses of this machine, as they are now. Whatever cannot be found out is left out. */
export async function readMachineNames(): Promise<MachineNames> {
  const interfaces = lastingInterfaces();
  const known = { hostName: hostname(), searchDomains: await readSearchDomains(), interfaces };
  const { addresses } = machineNames({ ...known, mdnsName: undefined });
  // All at once: Avahi does not speak on every interface, and takes its time to say so.
  const answers = await Promise.all(addresses.slice(0, MAX_QUESTIONS).map(askAvahi));
  return machineNames({ ...known, mdnsName: answers.find((answer) => answer !== undefined) });
}

async function readSearchDomains(): Promise<readonly string[]> {
  return searchDomainsIn(await readFile("/etc/resolv.conf", "utf8").catch(() => ""));
}

/** Pure: those of the last `search` or `domain` line, which is the one that counts: resolv.conf(5). */
export function searchDomainsIn(resolvConf: string): readonly string[] {
  const lines = [...resolvConf.matchAll(/^(?:search|domain)[ \t]+(.*)$/gm)];
  const domains = (lines.at(-1)?.[1] ?? "").split(/[ \t]+/);
  return domains.filter((domain) => /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?\.?$/i.test(domain));
}

/** What mDNS calls one of this machine's addresses: after a conflict no other file or setting has that name. */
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
    // There is no Avahi, or it does not let us.
    socket.on("error", () => {});
    socket.on("close", () => {
      clearTimeout(timer);
      resolve(/^\+ \d+ \d+ (\S+\.local)\n/i.exec(text)?.[1]);
    });
  });
}
