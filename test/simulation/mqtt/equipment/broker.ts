import type { Interference } from "./interference.ts";
import type { Ending, Part, Surroundings } from "./part.ts";

const LATENCY_MS = 5;
const REPEATS_WITHIN_MS = 80;

export interface Message {
  readonly topic: string;
  readonly payload: string;
  /** The broker stores it for later subscribers. */
  readonly isRetained?: boolean;
  /** The broker has sent it from that store. */
  readonly isStored?: boolean;
  /** Only for the invariants: it comes from a bridge's cache, and this earlier message gave notice of that. */
  readonly replayAfter?: Message | undefined;
}

export interface Client {
  onMessage(message: Message): void;
  /** The broker has ended the connection. */
  onClosed(): void;
}

interface Session {
  readonly filters: Set<string>;
  /** The messages that are on their way, which keep their order. */
  readonly queue: Message[];
}

/** An MQTT broker with clean sessions and retained messages. */
export class Broker implements Part {
  readonly name = "broker";
  /** Called for each message that is published and not lost. */
  readonly watchers = new Set<(message: Message) => void>();
  readonly #surroundings: Surroundings;
  readonly #interference: Interference;
  readonly #sessions = new Map<Client, Session>();
  readonly #isPersistent: boolean;
  #retained = new Map<string, Message>();
  #saved = new Map<string, Message>();
  #isRunning = false;

  constructor(surroundings: Surroundings, interference: Interference) {
    this.#surroundings = surroundings;
    this.#interference = interference;
    this.#isPersistent = surroundings.random.next() < 0.7;
  }

  start(): void {
    this.#isRunning = true;
    this.#retained = new Map(this.#saved);
  }

  /** Only an orderly stop saves, so a crash brings back older retained messages. */
  end(how: Ending): void {
    const clients = [...this.#sessions.keys()];
    if (how === "stop" && this.#isPersistent) this.#saved = this.#retained;
    this.#isRunning = false;
    this.#sessions.clear();
    for (const client of clients) client.onClosed();
  }

  /** @returns whether it succeeded */
  connect(client: Client): boolean {
    if (this.#isRunning) this.#sessions.set(client, { filters: new Set(), queue: [] });
    return this.#isRunning;
  }

  disconnect(client: Client): void {
    this.#sessions.delete(client);
  }

  has(client: Client): boolean {
    return this.#sessions.has(client);
  }

  subscribe(client: Client, filter: string): void {
    this.#sessions.get(client)?.filters.add(filter);
    for (const message of this.#retained.values()) {
      if (matches(filter, message.topic)) this.#deliver(client, message, LATENCY_MS);
    }
  }

  unsubscribe(client: Client, filter: string): void {
    this.#sessions.get(client)?.filters.delete(filter);
  }

  publish(sender: Client, message: Message): void {
    if (!this.has(sender)) return;
    const { isRetained, payload, topic } = message;
    const copies = this.#interference.copies();
    if (!topic.includes("heartbeat"))
      this.#surroundings.log(`${["lost", "sent", "repeated"][copies]} ${topic} ${payload}`);
    if (isRetained === true) this.#retained.set(topic, { ...message, isStored: true });
    if (copies === 0) return;
    for (const watcher of this.watchers) watcher(message);
    this.#route(message, LATENCY_MS);
    if (copies === 2) this.#route(message, LATENCY_MS + REPEATS_WITHIN_MS * this.#surroundings.random.next());
  }

  #route(message: Message, delayMs: number): void {
    for (const [client, { filters }] of this.#sessions) {
      if ([...filters].some((filter) => matches(filter, message.topic)))
        this.#deliver(client, message, delayMs);
    }
  }

  #deliver(client: Client, message: Message, delayMs: number): void {
    const session = this.#sessions.get(client);
    session?.queue.push(message);
    this.#surroundings.clock.setTimer(() => {
      const next = session?.queue.shift();
      if (next !== undefined && this.#sessions.get(client) === session) client.onMessage(next);
    }, delayMs);
  }
}

function matches(filter: string, topic: string): boolean {
  if (!filter.includes("+")) return filter === topic;
  const [wanted, levels] = [filter.split("/"), topic.split("/")];
  return wanted.length === levels.length && wanted.every((each, at) => each === "+" || each === levels[at]);
}
