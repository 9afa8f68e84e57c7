import { type KubeObject, textAt } from "../api/object.ts";
import type { Registry } from "../api/registry.ts";
import type { ResourceType } from "../api/resource-type.ts";

const NAMESPACE = "kube-system";
const NAME = "kube-controller-manager";

/** Has one server lead at a time: the one that renews the lease. Its age is measured here, so that clocks may differ. */
export class LeaderElection {
  readonly #registry: Registry;
  readonly #leases: ResourceType;
  readonly #identity: string;
  readonly #leaseMs: number;
  #seen = { renewTime: "", atMs: 0 };

  constructor(
    registry: Registry,
    leases: ResourceType,
    options: { readonly identity: string; readonly leaseMs: number },
  ) {
    this.#registry = registry;
    this.#leases = leases;
    this.#identity = options.identity;
    this.#leaseMs = options.leaseMs;
  }

  /** @param onTurn told after each try whether this server leads */
  start(onTurn: (isLeading: boolean) => void): void {
    const turn = async (): Promise<void> => {
      onTurn(await this.#take().catch(() => false));
      setTimeout(() => void turn(), this.#leaseMs / 5);
    };
    void turn();
  }

  async #take(): Promise<boolean> {
    const spec = {
      holderIdentity: this.#identity,
      leaseDurationSeconds: Math.max(1, Math.ceil(this.#leaseMs / 1000)),
      renewTime: new Date().toISOString().replace("Z", "000Z"),
    };
    const lease = await this.#registry.get(this.#leases, NAMESPACE, NAME).catch(() => undefined);
    if (lease === undefined) {
      await this.#registry.create(this.#leases, NAMESPACE, { metadata: { name: NAME }, spec });
      return true;
    }
    if (textAt(lease, "spec", "holderIdentity") !== this.#identity && !this.#isOver(lease)) return false;
    // Fails when another server has taken it since it was read.
    await this.#registry.update(this.#leases, NAMESPACE, NAME, () => ({ ...lease, spec }));
    return true;
  }

  #isOver(lease: KubeObject): boolean {
    const renewTime = textAt(lease, "spec", "renewTime") ?? "";
    if (renewTime !== this.#seen.renewTime) this.#seen = { renewTime, atMs: performance.now() };
    return performance.now() - this.#seen.atMs > this.#leaseMs;
  }
}
