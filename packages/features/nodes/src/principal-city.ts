import { readFile } from "node:fs/promises";
import { readLocation } from "@pi-controller/schema";
import type { LocationView } from "./contract/index.ts";

/** Unlike zone1970.tab, it also lists zones that are links, such as Europe/Oslo. */
const ZONE_TABLE = "/usr/share/zoneinfo/zone.tab";
/** ISO 6709: a sign, degrees, minutes and optional seconds, for the latitude and then the longitude. */
const COORDINATES = /^([+-]\d\d)(\d\d)\d*([+-]\d{3})(\d\d)\d*$/;

/** The city that a time zone is named after. @returns null if it has none, or tzdata is not installed */
export async function principalCity(timeZone: string): Promise<LocationView["suggestion"]> {
  return cityIn(await readFile(ZONE_TABLE, "utf8").catch(() => ""), timeZone);
}

/** Looks a zone up in the text of zone.tab. */
export function cityIn(table: string, timeZone: string): LocationView["suggestion"] {
  const rows = table.split("\n").map((line) => line.split("\t"));
  const [, coordinates = ""] = rows.find(([, , zone]) => zone === timeZone) ?? [];
  const location = readLocation(coordinates.replace(COORDINATES, "$1°$2' $3°$4'"));
  const city = timeZone.slice(timeZone.lastIndexOf("/") + 1).replaceAll("_", " ");
  return location === undefined ? null : { city, location };
}
