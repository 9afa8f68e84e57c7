import type { ResourceKind } from "@pi-controller/procedures/resource";
import type { RoleGrants } from "@pi-controller/schema";

/** What a feature would otherwise add to a kind. */
export interface Additions<Spec> {
  /** What the built-in roles may do, such as `writableByOperators`. */
  readonly roles: RoleGrants;
  /** Runs before each save. @throws MeshError to refuse it */
  check?(this: void, spec: Spec, before: Spec | undefined): void;
  /** Three versions of one resource, as they are stored, for the tests. */
  readonly samples: readonly [Spec, Spec, Spec];
}

export type PlainKind = ResourceKind & Additions<object>;

/** Completes a declaration, so that the peer can open the kind without a feature. */
export function plainKind<Kind extends Pick<ResourceKind, "spec">>(
  kind: Kind,
  additions: Additions<Kind["spec"]["_output"]>,
): Kind & Additions<Kind["spec"]["_output"]> {
  return { ...kind, ...additions };
}
