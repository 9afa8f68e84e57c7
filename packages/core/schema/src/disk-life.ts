import type * as z from "zod";
import type { storageDeviceSchema } from "./board.ts";

type Disk = z.infer<typeof storageDeviceSchema>;
type DiskType = Disk["type"];

/** Names of disks, for sentences. */
export const diskNames: Readonly<Record<DiskType, string>> = {
  "sd-card": "SD card",
  emmc: "eMMC",
  nvme: "NVMe disk",
  ssd: "SSD",
  hdd: "hard disk",
  usb: "USB disk",
  unknown: "disk",
};

/** etcd's documentation requires a small synced write to take less than this. */
export const FAST_SYNC_MS = 10;

/** Whether a disk is an SSD. USB does not reliably say what is attached, so there the measured speed decides. */
export function isSsd({
  type,
  syncMs,
}: {
  readonly type: DiskType;
  readonly syncMs: number | null;
}): boolean {
  return type === "usb" ? syncMs !== null && syncMs < FAST_SYNC_MS : type === "nvme" || type === "ssd";
}

/** The disk that holds K3s' volumes. */
export function volumesDiskOf(storage: readonly Disk[] = []): Disk | undefined {
  return storage.find(({ volumes }) => volumes) ?? storage.find(({ root }) => root);
}

export interface Years {
  readonly least: number;
  readonly most: number;
}

const CARD = { least: 50, most: 1_000 };
const DISK = { least: 150, most: 1_000 };
/**
 * Endurance in full-drive writes. These are our estimates: card makers rarely publish figures, and small synced
 * writes cause high write amplification. High-endurance cards last longer. Writes do not wear out hard disks.
 */
const ENDURANCE: Readonly<Record<DiskType, Years | null>> = {
  "sd-card": CARD,
  usb: CARD,
  emmc: { least: 150, most: 3_000 },
  nvme: DISK,
  ssd: DISK,
  hdd: null,
  unknown: null,
};

/**
 * Estimates a disk's remaining life at a given write rate.
 *
 * @param used the share of its life that is used up, from 0 to 1
 * @returns null if nothing is written, or if the endurance of this type of disk is unknown
 */
export function diskLife(
  disk: { readonly type: DiskType; readonly bytes: number },
  dailyBytes: number,
  used = 0,
): Years | null {
  const times = ENDURANCE[disk.type];
  if (times === null || dailyBytes <= 0) return null;
  const years = (count: number) => (count * disk.bytes * (1 - Math.min(used, 1))) / dailyBytes / 365;
  return { least: years(times.least), most: years(times.most) };
}

/** Estimates beyond this are meaningless. */
const MANY_YEARS = 20;

/** Formats a range such as `5 months to 9 years` or `more than 20 years`. */
export function formatYears({ least, most }: Years): string {
  if (least >= MANY_YEARS) return `more than ${MANY_YEARS} years`;
  if (most >= MANY_YEARS) return `${yearsOf(least)} to more than ${MANY_YEARS} years`;
  return `${yearsOf(least)} to ${yearsOf(most)}`;
}

function yearsOf(years: number): string {
  const months = Math.floor(years * 12);
  if (months < 1) return "less than a month";
  if (months === 1) return "a month";
  return months < 24 ? `${months} months` : `${Math.floor(years)} years`;
}

const UNITS = ["kB", "MB", "GB", "TB"] as const;

/** Formats a size in decimal units, as on a card's label: `64 GB`, `1.2 GB`, `3 MB`. */
export function formatDiskBytes(bytes: number): string {
  let value = bytes / 1_000;
  let unit = 0;
  while (value >= 999.5 && unit < UNITS.length - 1) {
    value /= 1_000;
    unit += 1;
  }
  return `${value < 9.95 ? Number(value.toFixed(1)) : Math.round(value)} ${UNITS[unit]}`;
}
