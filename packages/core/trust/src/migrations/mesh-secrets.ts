/**
 * Whether a stored row is a statement in which 0.4.0 and earlier sealed a mesh secret to a member. Those rows and the table
 * `secrets` are skipped but not deleted: going back to such a release does not restore `trust.db`, and it cannot start without them.
 */
export function isMeshSecretKey(key: string): boolean {
  return key.startsWith("mesh-secret/");
}
