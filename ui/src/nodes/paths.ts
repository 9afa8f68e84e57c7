export function nodePath(id: string): string {
  return `nodes/${encodeURIComponent(id)}`;
}
