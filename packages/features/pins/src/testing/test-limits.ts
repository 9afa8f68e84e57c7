import type { ResourceContext } from "@pi-controller/feature/resources";
import type { NodeId } from "@pi-controller/schema";
import { PinLimits } from "../limits/pin-limits.ts";
import type { AgreedSettings } from "../settings/agreed-settings.ts";
import { unchangingTrust } from "./test-users.ts";

interface Components
  extends Pick<ResourceContext, "clock" | "logger" | "ownEdits" | "random" | "signatures"> {
  readonly documents: Pick<ResourceContext["documents"], "mesh" | "node">;
  readonly settings: AgreedSettings;
}

/** Quotas and the policy for a node without a whole `MeshContext`. They fetch no history from other nodes. */
export function testLimits(components: Components, self: NodeId, all = () => [self]): PinLimits {
  const context = {
    ...components,
    nodes: { self, all, nameOf: String, isAlive: () => false },
    now: () => components.clock.now(),
    trust: unchangingTrust,
  };
  return new PinLimits(context as unknown as ResourceContext, () => components.settings.formerLimits());
}
