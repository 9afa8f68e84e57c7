import type { Requester } from "@pi-controller/procedures";
import { backoffMs, errorMessage, SingleTimer, sleep, unlessLate } from "@pi-controller/runtime";
import { AccessCheck } from "./broker/access-check.ts";
import {
  type BrokerMessage,
  type BrokerSession,
  brokerAddress,
  type ConnectBroker,
} from "./broker/broker.ts";
import { Heartbeat } from "./broker/heartbeat.ts";
import { openSession } from "./broker/open-session.ts";
import { CommandHandler } from "./commands.ts";
import type { BrokerAccess } from "./connection/broker-access.ts";
import type { BridgeStatus } from "./contract/index.ts";
import { type MeshFacts, Publisher } from "./discovery/publisher.ts";
import type { MqttComponents } from "./ports.ts";
import { OFFLINE, Topics } from "./topics.ts";

const RECONNECT = { initialMs: 500, maximumMs: 10_000, jitterFraction: 0.2 } as const;
const CONNECT_TIMEOUT_MS = 15_000;
/** How long a removal waits for a session that is just being set up. */
const WITHDRAW_WAIT_MS = 5_000;
const CLOSE_TIMEOUT_MS = 2_000;
/** A broker can reload its access rules without ending the session. */
const CHECK_ACCESS_EVERY_MS = 30_000;

export interface BridgeComponents
  extends Pick<
    MqttComponents,
    | "alarms"
    | "clock"
    | "devices"
    | "logger"
    | "now"
    | "operating"
    | "random"
    | "runCommand"
    | "seeing"
    | "seeingRule"
  > {
  readonly connect: ConnectBroker;
  readonly isCaughtUp: () => boolean;
  readonly mesh: MeshFacts;
  readonly requester: Requester;
}

interface ReadySession {
  readonly session: BrokerSession;
  readonly publisher: Publisher;
}

/** This node's connection to one broker. It queues nothing during an outage: each new session publishes the current state. */
export class Bridge {
  readonly #components: BridgeComponents;
  readonly #access: BrokerAccess;
  readonly #topics: Topics;
  readonly #commands: CommandHandler;
  readonly #stopped = new AbortController();
  #running: Promise<void> | undefined;
  #ready: ReadySession | undefined;
  #onReady: (() => void) | undefined;
  #isClosing = false;
  #problem: string | null = null;
  /** What does not work although the session is open. */
  #accessProblem: string | null = null;
  #failures = 0;

  constructor(components: BridgeComponents, access: BrokerAccess) {
    const { mesh, requester } = components;
    this.#components = components;
    this.#access = access;
    this.#topics = new Topics(access.settings);
    const caller = { requester, address: brokerAddress(access.settings.url).host };
    this.#commands = new CommandHandler({
      ...components,
      caller,
      self: mesh.self,
      onRefused: (device) => this.#ready?.publisher.repeatState(device),
    });
  }

  start(): void {
    this.#running = this.#run();
  }

  /** @param options.withdraw removes the entities from Home Assistant, instead of leaving them unavailable */
  async stop({ withdraw }: { readonly withdraw: boolean }): Promise<void> {
    const { clock, logger, mesh } = this.#components;
    const giveUp = async () => undefined;
    this.#isClosing = true;
    if (withdraw && this.#ready === undefined) {
      await unlessLate(
        clock,
        WITHDRAW_WAIT_MS,
        new Promise<void>((resolve) => (this.#onReady = resolve)),
        giveUp,
      );
    }
    if (this.#ready !== undefined) {
      const { publisher, session } = this.#ready;
      publisher.stop();
      if (withdraw) publisher.withdrawAll();
      else session.publish(this.#topics.status(mesh.self), OFFLINE, { retain: true });
      session.close();
      await unlessLate<unknown>(clock, CLOSE_TIMEOUT_MS, session.closed, giveUp);
    } else if (withdraw)
      logger.warn({}, "The MQTT broker is unreachable, so this node's entities could not be removed from it");
    this.#stopped.abort(new Error("the connection was stopped"));
    await this.#running;
  }

  status(): BridgeStatus {
    const { lastRefusal } = this.#commands;
    if (this.#ready !== undefined) {
      return {
        state: "connected",
        problem: this.#accessProblem,
        devices: this.#ready.publisher.deviceCount,
        lastRefusal,
      };
    }
    const problem = this.#problem;
    return { state: problem === null ? "connecting" : "failed", problem, devices: 0, lastRefusal };
  }

  async #run(): Promise<void> {
    const { clock, logger, random } = this.#components;
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      const problem = errorMessage(await this.#runSession().catch((error: unknown) => error)).slice(0, 1_000);
      if (this.#isClosing) return;
      if (problem !== this.#problem) logger.warn({ problem }, "No connection to the MQTT broker");
      this.#problem = problem;
      await sleep(clock, backoffMs(++this.#failures, RECONNECT, random), signal).catch(() => undefined);
    }
  }

  /** @returns why the session ended */
  async #runSession(): Promise<Error> {
    const { clock, mesh } = this.#components;
    const topics = this.#topics;
    const lost = new AbortController();
    let session: BrokerSession | undefined;
    const publisher = new Publisher({
      ...this.#components,
      topics,
      publish: (topic, payload) => session?.publish(topic, payload, { retain: true }),
    });
    const heartbeat = new Heartbeat({
      clock,
      send: (payload) => session?.publish(topics.heartbeat(mesh.self), payload, { retain: false }),
      // The retained messages have arrived by then, and commands are accepted from then on.
      onFresh: () => session && this.#becomeReady({ session, publisher }),
      onLost: () => lost.abort(new Error(`no heartbeat was received on ${topics.heartbeat(mesh.self)}`)),
    });
    const access = new AccessCheck(clock, topics, mesh.self);
    let stopChecking: (() => void) | undefined;
    try {
      session = await openSession(this.#components, {
        ...this.#access,
        node: mesh.self,
        clientId: `pi-controller-${mesh.self}`,
        will: { topic: topics.status(mesh.self), payload: OFFLINE },
        timeoutMs: CONNECT_TIMEOUT_MS,
        signal: AbortSignal.any([this.#stopped.signal, lost.signal]),
        onMessage: (message) => {
          access.onMessage(message);
          this.#route(message, heartbeat, publisher);
        },
      });
      heartbeat.start();
      stopChecking = this.#keepChecking(access, session);
      return await session.closed;
    } finally {
      this.#ready = undefined;
      stopChecking?.();
      heartbeat.stop();
      publisher.stop();
    }
  }

  /** A problem does not end the session, in which states can still be published. @returns a function that stops the checks */
  #keepChecking(access: AccessCheck, session: BrokerSession): () => void {
    const { clock, logger } = this.#components;
    let isStopped = false;
    const check = async () => {
      const problem = (await access.findProblem(session))?.slice(0, 1_000) ?? null;
      if (isStopped) return;
      if (problem !== null && problem !== this.#accessProblem)
        logger.warn({ problem }, "The MQTT connection works only in part");
      this.#accessProblem = problem;
      timer.set(CHECK_ACCESS_EVERY_MS);
    };
    const timer = new SingleTimer(clock, () => void check());
    void check();
    return () => {
      isStopped = true;
      timer.cancel();
    };
  }

  #becomeReady(ready: ReadySession): void {
    if (this.#ready !== undefined) return;
    this.#ready = ready;
    this.#problem = null;
    this.#failures = 0;
    if (this.#isClosing) return this.#onReady?.();
    this.#components.logger.info({ broker: this.#access.settings.url }, "Connected to the MQTT broker");
    ready.publisher.start();
  }

  #route(message: BrokerMessage, heartbeat: Heartbeat, publisher: Publisher): void {
    const device = this.#topics.deviceOfCommand(message.topic);
    if (device !== undefined) {
      if (!this.#isClosing) void this.#commands.handle(device, message, heartbeat.isFresh());
    } else if (message.topic === this.#topics.heartbeat(this.#components.mesh.self)) {
      heartbeat.onEcho(message.payload);
    } else publisher.onMessage(message);
  }
}
