import type { SharedPort } from "@pi-controller/http";
import { type Clock, SingleTimer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

/** A call that stays open for as long as its client likes. */
export interface OpenStream {
  readonly address: string;
  /** Returns why the stream must end, or undefined while the client may keep it. */
  objection(): MeshError | undefined;
  end(reason: MeshError): void;
}

type Limits = Pick<SharedPort["limits"], "maxStreams" | "maxStreamsPerAddress" | "streamHeartbeatMs">;

const shuttingDown = (): MeshError => new MeshError("UNAVAILABLE", "The node is shutting down");

/** Limits the number of streams, and ends those whose login or right has ended. */
export class OpenStreams {
  readonly #limits: Limits;
  readonly #streams = new Set<OpenStream>();
  /** A login expires without notice. Runs only while there are streams. */
  readonly #timer: SingleTimer;
  #isStopped = false;

  constructor({ clock }: { readonly clock: Clock }, limits: Limits) {
    this.#limits = limits;
    this.#timer = new SingleTimer(clock, () => this.recheck());
  }

  /** @throws MeshError RESOURCE_EXHAUSTED; UNAVAILABLE after `stop` */
  add(stream: OpenStream): void {
    const { maxStreams, maxStreamsPerAddress, streamHeartbeatMs } = this.#limits;
    if (this.#isStopped) throw shuttingDown();
    const isFull = this.#streams.size >= maxStreams;
    const ofAddress = [...this.#streams].filter(({ address }) => address === stream.address);
    if (isFull || ofAddress.length >= maxStreamsPerAddress) {
      const bound = isFull
        ? `${maxStreams} streams`
        : `${maxStreamsPerAddress} streams from ${stream.address}`;
      throw new MeshError("RESOURCE_EXHAUSTED", `This node serves at most ${bound} at once`);
    }
    if (this.#streams.size === 0) this.#timer.set(streamHeartbeatMs);
    this.#streams.add(stream);
  }

  delete(stream: OpenStream): void {
    if (this.#streams.delete(stream) && this.#streams.size === 0) this.#timer.cancel();
  }

  recheck(): void {
    for (const stream of this.#streams) {
      const objection = stream.objection();
      if (objection !== undefined) stream.end(objection);
    }
    if (this.#streams.size > 0) this.#timer.set(this.#limits.streamHeartbeatMs);
  }

  stop(): void {
    this.#isStopped = true;
    for (const stream of this.#streams) stream.end(shuttingDown());
  }
}
