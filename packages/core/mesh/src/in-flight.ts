import { MeshError } from "@pi-controller/schema";

interface InFlightOptions {
  readonly perSender: number;
  readonly inAll: number;
  /** What `run` throws when there is no room; RESOURCE_EXHAUSTED with a time to try again when left out. */
  readonly refusal?: (sender: string) => MeshError;
}

/** Counts what is under way, for each sender and in all, and lets no more in than there is room for. */
export class InFlight {
  readonly #options: InFlightOptions;
  readonly #counts = new Map<string, number>();
  #all = 0;

  constructor(options: InFlightOptions) {
    this.#options = options;
  }

  /** @throws MeshError RESOURCE_EXHAUSTED when there is no room; what `work` throws */
  async run<T>(sender: string, work: () => Promise<T>): Promise<T> {
    const count = this.#counts.get(sender) ?? 0;
    const { inAll, perSender, refusal = tooMany } = this.#options;
    if (count >= perSender || this.#all >= inAll) throw refusal(sender);
    this.#counts.set(sender, count + 1);
    this.#all++;
    try {
      return await work();
    } finally {
      this.#all--;
      const left = (this.#counts.get(sender) ?? 1) - 1;
      if (left > 0) this.#counts.set(sender, left);
      else this.#counts.delete(sender);
    }
  }
}

function tooMany(): MeshError {
  const message = "This node has too many such requests under way";
  return new MeshError("RESOURCE_EXHAUSTED", message, { retryAfterMs: 100 });
}
