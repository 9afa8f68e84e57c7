import { isNewer } from "@pi-controller/kube/watch";
import { purposeFor } from "../contract/holder.ts";
import type { Condition } from "../contract/index.ts";
import { assignedNodeOf } from "../migrations/assigned-node.ts";
import type { Charge } from "../quota/quota-ledger.ts";
import { objectUsage } from "../quota/usage.ts";
import type { Claim, ClaimObject } from "./wanted.ts";

/** The latest version of a pin object, with the controller's additional state for it. */
export class TrackedClaim {
  claim: Claim;
  /** The Kubernetes node that holds its pin or is being asked for it. It is read from the object only once. */
  node: string | undefined;
  /** The wiring that has granted its pin, which decides what `node` is from then on. */
  wiring: string | undefined;
  /** Whether `node` has ever granted the pin. From then on, no other node is asked. */
  isBound: boolean;
  /** The id of a reservation that ended before it reached the status. */
  endedReservation: string | undefined;
  /** Whether its wiring has left the node that last held its pin. */
  hasMoved = false;
  isOverQuota = false;
  isReconciling = false;
  /** When the object disappeared from the API, in ms since 1970. */
  goneAtMs: number | undefined;
  /** On the monotonic clock. */
  statusWrittenMs = Number.NEGATIVE_INFINITY;

  constructor(claim: Claim) {
    this.claim = claim;
    this.node = assignedNodeOf(claim.object);
    this.isBound = this.node !== undefined && claim.object.status?.reservation !== undefined;
    this.wiring = this.isBound ? claim.object.status?.wiring : undefined;
  }

  get uid(): string {
    return this.claim.object.metadata.uid;
  }

  /** Kind, namespace and name. An object that is deleted and created again has the same one. */
  get purpose(): string {
    return purposeFor(this.claim.kind, this.claim.object.metadata);
  }

  get charge(): Charge {
    return { uid: this.uid, namespace: this.claim.object.metadata.namespace, usage: objectUsage(this.claim) };
  }

  /** When its deletion began, in ms since 1970. */
  get deletedAtMs(): number | undefined {
    const { deletionTimestamp } = this.claim.object.metadata;
    return deletionTimestamp === undefined ? this.goneAtMs : Date.parse(deletionTimestamp);
  }

  condition(type: "Reserved" | "Ready"): Condition | undefined {
    return this.claim.object.status?.conditions?.find((condition) => condition.type === type);
  }

  /** @returns false for a version that is already known or outdated */
  update(object: ClaimObject): boolean {
    if (!isNewer(object, this.claim.object)) return false;
    this.claim = { ...this.claim, object, spec: object.spec } as Claim;
    return true;
  }
}
