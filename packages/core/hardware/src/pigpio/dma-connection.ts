import { connect, type Socket } from "node:net";
import { createInterface } from "node:readline";
import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { ANSWER_MS, machineMs } from "./dma-protocol.ts";

/** Node starts slowly from a busy card. */
const START_MS = 20_000;

export interface DmaConnectionComponents {
  readonly clock: Pick<Clock, "setTimer">;
  /** Called once if the program fails. */
  readonly onLost: (problem: string) => void;
}

/** One run of `dma-program.ts`. Connecting starts the program, and closing ends it. */
export class DmaConnection {
  isReady = false;
  /** Resolves once the program is ready, or has failed. */
  readonly started: Promise<void>;
  readonly #components: DmaConnectionComponents;
  readonly #socket: Socket;
  readonly #pending: PromiseWithResolvers<void>[] = [];
  #isClosed = false;

  constructor(components: DmaConnectionComponents, path: string) {
    this.#components = components;
    this.#socket = connect(path).unref();
    createInterface(this.#socket)
      .on("line", (problem) => (problem === "" ? this.#pending.shift()?.resolve() : this.#lose(problem)))
      .on("error", (error: Error) => this.#lose(error.message))
      .on("close", () => this.#lose("The process has ended"));
    this.started = this.#answer(START_MS).then(
      () => void (this.isReady = true),
      // `onLost` has reported the failure.
      () => {},
    );
  }

  /** Without any words, it only renews the lease. @throws MeshError UNAVAILABLE */
  send(...words: readonly number[]): Promise<void> {
    if (this.#isClosed) return Promise.reject(new MeshError("UNAVAILABLE", "PWM by DMA has failed"));
    this.#socket.write(`${[machineMs(), ...words].join(" ")}\n`);
    return this.#answer(ANSWER_MS);
  }

  close(problem = "The connection was closed"): void {
    this.#isClosed = true;
    this.#socket.destroy();
    const error = new MeshError("UNAVAILABLE", `PWM by DMA has failed. ${problem}`);
    for (const { reject } of this.#pending.splice(0)) reject(error);
  }

  #answer(withinMs: number): Promise<void> {
    const answer = Promise.withResolvers<void>();
    this.#pending.push(answer);
    const giveUp = (): void => {
      if (this.#pending.includes(answer)) this.#lose("The process does not answer");
    };
    // After a stall of this process, timers run before the socket is read.
    const timer = this.#components.clock.setTimer(() => setImmediate(giveUp), withinMs);
    return answer.promise.finally(() => timer.cancel());
  }

  #lose(problem: string): void {
    if (this.#isClosed) return;
    this.close(problem);
    this.#components.onLost(problem);
  }
}
