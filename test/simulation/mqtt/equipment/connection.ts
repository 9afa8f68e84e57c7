import { SingleTimer } from "@pi-controller/runtime";
import { between } from "../../outputs/house.ts";
import type { Broker, Client, Message } from "./broker.ts";
import type { Ending, Surroundings } from "./part.ts";

/** One and a half times Tasmota's keep-alive. A shorter power cut goes unnoticed by the broker. */
const WILL_AFTER_MS = 45_000;

export interface Network extends Surroundings {
  readonly broker: Broker;
}

export interface ConnectionOptions {
  readonly will: Message;
  readonly filters?: readonly string[];
  /** @param isFirst it is the first connection since the program started */
  readonly onConnected: (isFirst: boolean) => void;
  readonly onMessage?: (message: Message) => void;
}

/** The connection of a device or program, which tries again whenever it has lost the broker. */
export class Connection {
  readonly #network: Network;
  readonly #options: ConnectionOptions;
  readonly #client: Client;
  readonly #attempt: SingleTimer;
  readonly #keepAlive: SingleTimer;
  #state: "closed" | "starting" | "started" = "closed";

  constructor(network: Network, options: ConnectionOptions) {
    this.#network = network;
    this.#options = options;
    this.#attempt = new SingleTimer(network.clock, () => this.#connect());
    this.#keepAlive = new SingleTimer(network.clock, () => this.#drop());
    this.#client = {
      onMessage: (message) => this.isUp && options.onMessage?.(message),
      onClosed: () => this.#state !== "closed" && this.#connectSoon(),
    };
  }

  get isUp(): boolean {
    return this.#state === "started" && this.#network.broker.has(this.#client);
  }

  open(): void {
    this.#state = "starting";
    this.#connectSoon();
  }

  close(how: Ending): void {
    this.#state = "closed";
    this.#attempt.cancel();
    if (how === "power-off") this.#keepAlive.ensure(WILL_AFTER_MS);
    else this.#drop();
  }

  publish(message: Message): void {
    if (this.isUp) this.#network.broker.publish(this.#client, message);
  }

  #connectSoon(): void {
    this.#attempt.set(between(this.#network.random, 1_500, 8_000));
  }

  #connect(): void {
    const { broker } = this.#network;
    if (!broker.connect(this.#client)) return this.#connectSoon();
    const isFirst = this.#state === "starting";
    this.#state = "started";
    this.#keepAlive.cancel();
    for (const filter of this.#options.filters ?? []) broker.subscribe(this.#client, filter);
    this.#options.onConnected(isFirst);
  }

  #drop(): void {
    this.#network.broker.publish(this.#client, this.#options.will);
    this.#network.broker.disconnect(this.#client);
  }
}
