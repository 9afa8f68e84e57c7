import type { Socket } from "node:net";
import { type Clock, errorMessage, repeat, type Timer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { type Context, refreshLevels } from "./commands/context.ts";
import { execute } from "./commands/execute.ts";
import { Handshakes } from "./handshakes.ts";
import { type Listener, listenOnLoopback } from "./listen.ts";
import { Notifier } from "./notifier.ts";
import type { BridgeOptions } from "./options.ts";
import { featuresOf } from "./pin-state.ts";
import { batchedReads } from "./remote/batched-reads.ts";
import { Devices } from "./remote/devices.ts";
import { EdgeStream } from "./remote/edge-stream.ts";
import { InputCache } from "./remote/input-cache.ts";
import { Link } from "./remote/link.ts";
import type { RemoteNode } from "./remote/remote-node.ts";
import { RemotePin } from "./remote/remote-pin.ts";
import { Session } from "./session.ts";
import { Ticks } from "./ticks.ts";

export interface BridgeComponents {
  readonly node: RemoteNode;
  readonly clock: Clock;
  /** Shows the user a one-line warning. */
  readonly warn: (message: string) => void;
}

/** A library opens two connections, and Node-RED does so for each of its nodes. */
const MAX_CONNECTIONS = 256;
/** Shorter than any restart of a peer, so that none goes unnoticed. */
const CHECK_EVERY_MS = 750;

/** Serves pigpiod's socket protocol with the pins and buses of a node. */
export class Bridge {
  readonly #context: Context;
  readonly #link: Link;
  readonly #sessions = new Set<Session>();
  /** Each ends when its session has ended and left its pins. */
  readonly #serving = new Set<Promise<void>>();
  #listener: Listener | undefined;
  #checks: Timer | undefined;

  constructor(components: BridgeComponents, options: BridgeOptions) {
    const { node, clock } = components;
    const link = new Link(components);
    const ticks = new Ticks(clock);
    const notifier = new Notifier({ ...components, ticks });
    const readPin = batchedReads(node.channel);
    const inputs = new InputCache({ ...components, readPin });
    const parts = { ...components, link, ticks, notifier, readPin, inputs };
    const pins = new Map(
      options.pins.map((gpio) => [gpio, new RemotePin(parts, gpio, featuresOf(node.board, gpio))]),
    );
    this.#link = link;
    this.#context = {
      ...parts,
      options,
      pins,
      sessions: this.#sessions,
      handshakes: new Handshakes(clock, () => refreshLevels(this.#context)),
      i2c: new Devices(parts, "i2c"),
      spi: new Devices(parts, "spi"),
      edges: new EdgeStream({ ...parts, pins }),
    };
  }

  /** @returns the port @throws MeshError if the node lacks one of the pins, or the port is taken */
  async start(): Promise<number> {
    const { node, options, clock, warn } = this.#context;
    const missing = options.pins.find((gpio) => !node.board.header.some((pin) => pin.gpio === gpio));
    if (missing !== undefined)
      throw new MeshError("NOT_FOUND", `${node.board.nodeName} has no GPIO${missing}`);
    this.#listener = await listenOnLoopback(options.port, (socket) => {
      if (this.#sessions.size < MAX_CONNECTIONS) return this.#accept(socket);
      warn(`Refused a connection: ${MAX_CONNECTIONS} are open`);
      socket.destroy();
    });
    this.#checks = repeat(
      clock,
      CHECK_EVERY_MS,
      () => this.#check(),
      (error) => warn(errorMessage(error)),
    );
    return this.#listener.port;
  }

  /** Disconnects all programs, and releases everything. */
  async stop(): Promise<void> {
    const { pins, i2c, spi, edges, notifier } = this.#context;
    this.#listener?.close();
    this.#checks?.cancel();
    for (const session of this.#sessions) session.close();
    await Promise.all(this.#serving);
    await Promise.all([...[...pins.values()].map((pin) => pin.close()), i2c.closeAll(), spi.closeAll()]);
    edges.close();
    notifier.stop();
  }

  #accept(socket: Socket): void {
    const serving = this.#serve(socket).finally(() => this.#serving.delete(serving));
    this.#serving.add(serving);
  }

  async #serve(socket: Socket): Promise<void> {
    const context = this.#context;
    const { handshakes, pins, i2c, spi, notifier, options } = context;
    const session = new Session(
      { ...context, execute: (request, from) => execute(request, from, context) },
      socket,
    );
    this.#sessions.add(session);
    handshakes.add(session);
    const { isOneShot } = await session.serve();
    this.#sessions.delete(session);
    handshakes.delete(session);
    notifier.closeAllOf(socket);
    const keep = isOneShot || options.keep;
    await Promise.all([
      ...[...pins.values()].map((pin) => pin.leave(session, keep)),
      ...(keep ? [] : [i2c.closeAll(session), spi.closeAll(session)]),
    ]);
  }

  async #check(): Promise<void> {
    const { pins, i2c, spi, edges, notifier } = this.#context;
    if (notifier.watched === 0) edges.close();
    const used = [...pins.values()].filter((pin) => pin.isInUse);
    if (used.length === 0 && !i2c.isInUse && !spi.isInUse) return;
    if (await this.#link.probe()) await Promise.all(used.map((pin) => pin.check()));
  }
}
