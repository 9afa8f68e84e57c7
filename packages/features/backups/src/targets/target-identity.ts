import { posix } from "node:path";
import type { TargetRecord } from "../records.ts";
import type { TargetSettings } from "./copy-target.ts";
import { resolveLinks } from "./folder/drive.ts";
import { driveQueueOf } from "./folder/drive-queue.ts";
import { parseS3Address } from "./s3/s3-address.ts";
import { sshPlace } from "./ssh-target.ts";

const LOGIN_FIELDS = ["userName", "targetPassword", "privateKey", "region", "hostKey"] as const;

/**
 * @returns a key that is equal for all spellings of one location
 * @throws MeshError INVALID_ARGUMENT for a malformed address; UNAVAILABLE if a folder's drive hangs
 */
export async function locationOf(settings: TargetSettings): Promise<string> {
  switch (settings.kind) {
    case "folder":
      return (await driveQueueOf(settings.place)).run(() => resolveLinks(settings.place));
    case "s3": {
      const { bucket, folders, server } = parseS3Address(settings.place);
      return [server.origin, bucket, ...folders].join("/");
    }
    case "ssh": {
      // The user is part of the key, because each account may have its own home or root directory.
      const { address, folder, port, userName } = sshPlace(settings);
      return `${userName}@${address.toLowerCase()}:${port}:${posix.normalize(`${folder}/`)}`;
    }
  }
}

/** The target at the same location, however it was spelled. */
export async function findAt(
  settings: TargetSettings,
  records: readonly TargetRecord[],
  settingsOf: (id: string) => TargetSettings | undefined,
): Promise<TargetRecord | undefined> {
  const location = await locationOf(settings);
  for (const record of records) {
    if (record.kind !== settings.kind) continue;
    const other = settingsOf(record.id) ?? { ...settings, place: record.place };
    // Its drive may hang, or its address may date from before addresses were checked this strictly.
    if ((await locationOf(other).catch(() => undefined)) === location) return record;
  }
  return undefined;
}

/** Whether two settings for one location log in the same way. A folder has no login. */
export function hasSameLogin(one: TargetSettings, other: TargetSettings): boolean {
  return one.kind === "folder" || LOGIN_FIELDS.every((field) => one[field] === other[field]);
}
