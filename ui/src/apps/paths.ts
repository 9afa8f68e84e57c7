export function deploymentPath(id: string): string {
  return `apps/${encodeURIComponent(id)}`;
}
