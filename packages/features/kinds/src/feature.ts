import type { Feature } from "@pi-controller/feature";
import { type ResourceContext, ResourceStore, withResources } from "@pi-controller/feature/resources";
import { plainKinds } from "./manifest.ts";
import type { PlainKind } from "./plain-kind.ts";

/** Opens the kinds that have no feature of their own. */
export function kindsFeature(context: ResourceContext, kinds: readonly PlainKind[] = plainKinds): Feature {
  const stores = kinds.map(
    (kind) =>
      new ResourceStore(context, kind, {
        check(spec, before) {
          kind.check?.(spec, before);
          return spec;
        },
      }),
  );
  return withResources(stores, {});
}
