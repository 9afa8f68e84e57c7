/** A route's names in OpenAPI and the audit log. */
interface RouteNames {
  readonly operationId: string;
  readonly tag: string;
  /** The action in the audit log. */
  readonly action: string;
}

/** Names a procedure's route: `clusters.list-nodes` is `clustersListNodes` under the tag `clusters`. */
export function routeNames(name: string): RouteNames {
  return {
    operationId: name.replace(/[.-]([a-z])/g, (_mark, letter: string) => letter.toUpperCase()),
    tag: name.slice(0, name.indexOf(".")),
    action: name,
  };
}
