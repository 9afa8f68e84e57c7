import { majorityOf } from "../engines.ts";
import type { Replica } from "../topology.ts";
import { pairsOf, ValkeyConnection } from "./connection.ts";
import { MONITOR_NAME } from "./containers.ts";
import type { SentinelReport } from "./primary.ts";

const TIMEOUT_MS = 2_000;

export interface ValkeyLocation {
  readonly engine: "valkey";
  readonly replicas: readonly Replica[];
  readonly clientPort: number;
  readonly peerPort: number;
  readonly password: string;
}

/** The Sentinels of one replicated store. */
export class Sentinels {
  readonly #connections: readonly ValkeyConnection[];
  /** The Sentinels that did not answer last time. */
  readonly #silent = new Set<ValkeyConnection>();

  constructor({ replicas, peerPort, password }: ValkeyLocation) {
    this.#connections = replicas.map(
      ({ ip }) => new ValkeyConnection({ ip, port: peerPort, password, timeoutMs: TIMEOUT_MS }),
    );
  }

  /**
   * Asks all Sentinels, and returns the reports of those that answer. A node that is down delays only the first survey:
   * after that, its Sentinel is waited for only if too few others answer.
   */
  async survey(): Promise<SentinelReport[]> {
    const reports: SentinelReport[] = [];
    const questions = this.#connections.map((connection) => ({
      isExpected: !this.#silent.has(connection),
      done: ask(connection).then((report) => {
        if (report === undefined) return void this.#silent.add(connection);
        this.#silent.delete(connection);
        reports.push(report);
      }),
    }));
    await Promise.all(questions.filter(({ isExpected }) => isExpected).map(({ done }) => done));
    if (reports.length < majorityOf(questions.length)) await Promise.all(questions.map(({ done }) => done));
    return [...reports];
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
  }
}

/** @returns undefined if the Sentinel does not answer */
async function ask(connection: ValkeyConnection): Promise<SentinelReport | undefined> {
  const [state, address] = await connection
    .use((send) =>
      send(["SENTINEL", "MASTER", MONITOR_NAME], ["SENTINEL", "GET-MASTER-ADDR-BY-NAME", MONITOR_NAME]),
    )
    .catch(() => []);
  const fields = pairsOf(state);
  const flags = fields.get("flags")?.toString();
  const epoch = Number(fields.get("config-epoch")?.toString());
  const [primary] = pairsOf(address).keys();
  if (flags === undefined || primary === undefined || Number.isNaN(epoch)) return undefined;
  return { primary, epoch, isInDoubt: /s_down|o_down|failover_in_progress/.test(flags) };
}
