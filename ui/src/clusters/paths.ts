export function clusterPath(id: string): string {
  return `clusters/${encodeURIComponent(id)}`;
}
