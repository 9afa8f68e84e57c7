import * as z from "zod";

/** A place in degrees. North and east are positive. */
export const locationSchema = z.object({
  latitude: z.number().min(-90).max(90),
  longitude: z.number().min(-180).max(180),
});
export type MeshLocation = z.infer<typeof locationSchema>;

export const LOCATION_FORM =
  "must be a latitude from -90 to 90 and a longitude from -180 to 180, such as 52.52, 13.41 or 52°31'N 13°24'E";

const NUMBER = String.raw`\d{1,3}(?:[.,]\d+)?`;
const ANGLE = String.raw`([+-]?)(${NUMBER})(?: ?°(?: ?(${NUMBER}) ?'(?: ?(${NUMBER}) ?")?)?)?`;
const GAP = "(?: ?[,;/] ?| )";
const HEMISPHERE_LAST = new RegExp(
  `^(${ANGLE}(?: ?[NSEW]|(?=${GAP})))${GAP}?(?<second>${ANGLE}(?: ?[NSEW])?)$`,
);
const HEMISPHERE_FIRST = new RegExp(`^([NSEW] ?${ANGLE})${GAP}(?<second>[NSEW] ?${ANGLE})$`);

/**
 * Reads `52.52, 13.41`, `52,52 13,41`, `52°31'N 13°24'E` or `N 52.52 E 13.41`, and rounds it as `roundLocation` does.
 *
 * @returns undefined for anything else
 */
export function readLocation(typed: string): MeshLocation | undefined {
  // Typographic marks are escaped, since one character outside Latin-1 doubles the memory of its bundle.
  const text = typed
    .replace(/[º\u02da]/g, "°")
    .replace(/[\u2032\u2019\u2018´]/g, "'")
    .replace(/[\u2033\u201d\u201c]|''/g, '"')
    .replace(/[\u2212\u2013]/g, "-")
    .normalize("NFKC")
    .replace(/\s+/g, " ")
    .trim()
    .replace(/^\((.*)\)$/, "$1")
    .toUpperCase();
  // `52,52` is more likely half a location than two whole degrees, and `52,5,13` can be split in two ways.
  if (/^[\d,+-]*$/.test(text) && text.split(",").length !== 4) return undefined;
  const match = HEMISPHERE_LAST.exec(text) ?? HEMISPHERE_FIRST.exec(text);
  if (match === null) return undefined;
  const [first = "", second = ""] = [match[1], match.groups?.["second"]];
  const [north, east] = /[EW]/.test(first) ? [second, first] : [first, second];
  if (/[EW]/.test(north) || /[NS]/.test(east)) return undefined;
  const { data } = locationSchema.safeParse({ latitude: degreesOf(north), longitude: degreesOf(east) });
  return data && roundLocation(data);
}

/** Rounds to 0.01°, about 1 km. That moves sunrise by seconds, and does not identify a house. */
export function roundLocation({ latitude, longitude }: MeshLocation): MeshLocation {
  // Adding 0 turns -0 into 0.
  const round = (degrees: number) => Math.round(degrees * 100) / 100 + 0;
  return { latitude: round(latitude), longitude: round(longitude) };
}

/** Such as `52.52, 13.41`, which `readLocation` reads back. */
export function locationText({ latitude, longitude }: MeshLocation): string {
  return `${latitude.toFixed(2)}, ${longitude.toFixed(2)}`;
}

/** @returns NaN if it has both a sign and a hemisphere, or 60 or more minutes or seconds */
function degreesOf(text: string): number {
  const [, sign, ...parts] = new RegExp(ANGLE).exec(text) ?? [];
  const [degrees = 0, minutes = 0, seconds = 0] = parts.map((part: string | undefined) =>
    Number(part?.replace(",", ".") ?? 0),
  );
  if ((sign === "-" && /[NSEW]/.test(text)) || minutes >= 60 || seconds >= 60) return Number.NaN;
  return (/[-SW]/.test(text) ? -1 : 1) * (degrees + minutes / 60 + seconds / 3_600);
}
