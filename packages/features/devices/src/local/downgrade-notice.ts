// Release 0.2.0 silently skips a protected device. No newer code may be running when a node goes back, so the warning is stored
// in advance, as a sensor that fails at once: that release shows it in the device's room, and sends an alert.
import * as z from "zod";
import { NO_RESOURCE } from "../kinds/kind.ts";
import type { DeviceRecord } from "../records.ts";

/** The package's `postrm` script looks for it too. */
const NAME_SUFFIX = "-needs-upgrade";
const REMARK = " (off: its protection needs an upgrade)";
/** The time part of a ULID, which no device that a user added has. It survives when that release rewrites the file. */
const ID_PREFIX = "7ZZZZZZZZZ";
const MAX_NAME_LENGTH = 63;

const noticeSchema = z.object({ guarded: z.object({ id: z.string().startsWith(ID_PREFIX) }) });

/** The entry to store beside a protected device in the file of devices. */
export function downgradeNoticeOf({ id, name, settings }: DeviceRecord): { guarded: DeviceRecord } {
  const displayName = withSuffix(settings.displayName ?? name, REMARK).toWellFormed();
  return {
    guarded: {
      id: ID_PREFIX + id.slice(ID_PREFIX.length),
      name: withSuffix(name, NAME_SUFFIX),
      revision: 1,
      settings: { kind: "sensor", source: "api", staleAfterSeconds: 1, displayName, room: settings.room },
      channels: [{ name: "value", type: "gauge", unit: "", decimals: 0 }],
      resource: NO_RESOURCE,
    },
  };
}

export function isDowngradeNotice(entry: unknown): boolean {
  return noticeSchema.safeParse(entry).success;
}

function withSuffix(text: string, suffix: string): string {
  return text.slice(0, MAX_NAME_LENGTH - suffix.length) + suffix;
}
