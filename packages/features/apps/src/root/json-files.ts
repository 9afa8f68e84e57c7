import type { RootAccess } from "@pi-controller/hosts";

/** Reads a file that `writeJson` has written. Only root can change those, so it is not validated. */
export async function readJson<Value>(access: RootAccess, path: string): Promise<Value | undefined> {
  const text = await access.read(path);
  return text === undefined ? undefined : (JSON.parse(text) as Value);
}

/** Replaces a file atomically. Only root can read it. */
export function writeJson(access: RootAccess, path: string, value: unknown): Promise<void> {
  return access.write(path, `${JSON.stringify(value)}\n`, 0o600);
}
