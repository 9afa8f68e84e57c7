import { contracts } from "@pi-controller/catalog/contracts";
import type { ResourceKind } from "@pi-controller/procedures/resource";
import { kindsOf } from "./definitions.ts";

/** Every kind of resource that a feature declares. */
export const kinds: readonly ResourceKind[] = kindsOf(contracts);
