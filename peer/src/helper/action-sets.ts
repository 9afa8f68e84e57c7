import { type LazyActionSet, lazyActionSet } from "@pi-controller/hosts/helper-server";
import { allowList } from "./allow-list.ts";

/** In the bundle, each set is evaluated at its first call: see scripts/root-actions-plugin.ts. */
export const actionSets: readonly LazyActionSet[] = allowList.map(lazyActionSet);
