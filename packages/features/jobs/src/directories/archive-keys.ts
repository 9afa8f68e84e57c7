import {
  dataKeyOf,
  newSalt,
  type Plaintext,
  Sealer,
  type SealerContext,
} from "@pi-controller/feature/secrets";

/**
 * The keys with which this node encrypts its jobs' directories. Each backup has a sealed copy, so they need not outlast the process.
 * Any member may ask for an archive, so a new emergency kit gets a new key: the former kit and an old backup must not open it.
 */
export class ArchiveKeys {
  readonly sealer: Sealer;
  readonly #context: SealerContext;
  /** By the kits in effect. Earlier keys stay, because a backup that is being made may need one. */
  readonly #keys = new Map<string, Plaintext>();

  constructor(context: SealerContext) {
    this.#context = context;
    this.sealer = new Sealer(context, {
      part: "job-directories",
      plaintexts: async () => [...this.#keys.values()],
    });
  }

  current(): Plaintext {
    const kits = this.#context.recoveryKeys.kits().join();
    const key = this.#keys.get(kits) ?? dataKeyOf(newSalt());
    this.#keys.set(kits, key);
    this.sealer.update();
    return key;
  }
}
