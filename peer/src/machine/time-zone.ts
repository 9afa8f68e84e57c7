import { readlinkSync, statSync } from "node:fs";
import { join } from "node:path";
import { isTimeZone } from "@pi-controller/runtime";
import { fieldError, standardTimeZone, TIME_ZONE_FORM } from "@pi-controller/schema";

const REGION_AND_CITY = /^(?!Etc\/)[A-Z][A-Za-z]+\/[\w/-]+$/;

export interface MachineZone {
  /** The environment variable TZ. */
  readonly variable: string | undefined;
  /** The root of the file system. */
  readonly root?: string;
}

/**
 * The time zone of a new mesh: the one that its founder asks for, or else this machine's. The system's files are consulted
 * before Intl, whose zone data would stay in the peer's memory.
 *
 * @returns undefined on a machine in UTC, which usually means that nobody has chosen a zone
 * @throws MeshError INVALID_ARGUMENT if the requested zone is unknown
 */
export function foundingTimeZone(
  requested: string | undefined,
  { root = "/", variable }: MachineZone,
): string | undefined {
  const lookUp = (name: string) => {
    if (name === "UTC" || hasZoneFile(root, name)) return name;
    return isTimeZone(name) ? standardTimeZone(name) : undefined;
  };
  if (requested === undefined) {
    const own = (variable ?? linkTarget(join(root, "etc/localtime"))).replace(/^.*zoneinfo\/|^:/, "");
    return REGION_AND_CITY.test(own) ? lookUp(own) : undefined;
  }
  const timeZone = lookUp(requested);
  if (timeZone === undefined) throw fieldError("Invalid set-up: timeZone", "timeZone", TIME_ZONE_FORM);
  return timeZone;
}

function hasZoneFile(root: string, name: string): boolean {
  try {
    return REGION_AND_CITY.test(name) && statSync(join(root, "usr/share/zoneinfo", name)).isFile();
  } catch {
    return false;
  }
}

/** Empty if there is no such link, as in many containers. */
function linkTarget(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return "";
  }
}
