import { type Clock, errorMessage, unlessLate } from "@pi-controller/runtime";
import type { Topics } from "../topics.ts";
import type { BrokerMessage, BrokerSession } from "./broker.ts";

const ECHO_TIMEOUT_MS = 2_500;

/**
 * Finds access rules that the broker enforces silently. Mosquitto grants any subscription and then delivers nothing, and no
 * broker reports that it has dropped a message of QoS 0. So only an echo shows that a topic works.
 */
export class AccessCheck {
  readonly #clock: Clock;
  readonly #topics: Topics;
  readonly #node: string;
  /** By topic. */
  readonly #awaited = new Map<string, () => void>();

  constructor(clock: Clock, topics: Topics, node: string) {
    this.#clock = clock;
    this.#topics = topics;
    this.#node = node;
  }

  /** Call it with every message of the session. */
  onMessage({ topic }: BrokerMessage): void {
    this.#awaited.get(topic)?.();
  }

  /** Never rejects. @returns what does not work, in words; undefined if everything does */
  async findProblem(session: BrokerSession): Promise<string | undefined> {
    const topics = this.#topics;
    const probes = [
      [topics.commandProbe, `Commands on ${topics.command("+")} do not reach this node`],
      [topics.discoveryProbe, `Discovery messages on ${topics.allConfigs} do not reach this node`],
      [topics.heartbeat(this.#node), `Messages on ${topics.heartbeat(this.#node)} do not reach this node`],
    ] as const;
    const problems = await Promise.all(
      probes.map(([topic, silence]) => this.#probe(session, topic, silence)),
    );
    return problems.find((problem) => problem !== undefined);
  }

  async #probe(session: BrokerSession, topic: string, silence: string): Promise<string | undefined> {
    const echoed = new Promise<void>((resolve) => this.#awaited.set(topic, resolve));
    const worked = session.probe(topic).then(() => echoed.then(() => undefined), errorMessage);
    const advice = "Check that the broker's access rules let its user read and write them";
    return unlessLate(this.#clock, ECHO_TIMEOUT_MS, worked, async () => `${silence}. ${advice}`);
  }
}
