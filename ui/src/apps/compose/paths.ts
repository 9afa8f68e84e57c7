export const NEW_APP_PATH = "new-app";

/** `apps/NAME` is a deployment in a cluster, which may have the same name. */
export function composeAppPath(name: string): string {
  return `apps/compose/${encodeURIComponent(name)}`;
}

export function editAppPath(name: string): string {
  return `${composeAppPath(name)}/edit`;
}
