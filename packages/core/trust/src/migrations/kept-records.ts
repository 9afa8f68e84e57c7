/** Where 0.3.0 and 0.4.0 put a long-expired statement in the mesh document. */
export function keptRecordId(key: string): string {
  return `kept/${key}`;
}
