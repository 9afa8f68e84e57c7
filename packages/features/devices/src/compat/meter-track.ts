import type { TotalTrack } from "@pi-controller/device-model/totals";
import * as z from "zod";

const readingSchema = z.object({ value: z.number(), atMs: z.number() });

const risesSchema = z.array(z.object({ from: readingSchema, to: readingSchema }));
const jumpSchema = z.object({
  from: readingSchema,
  atMs: z.number(),
  counted: z.number(),
  rises: risesSchema,
});

/** A meter's recent readings, as they are saved. Release 0.2.0 saved one jump, as `former`. */
export const trackSchema = z
  .object({
    last: readingSchema,
    former: readingSchema.optional(),
    jumps: z.array(jumpSchema).optional(),
    rises: risesSchema.optional(),
  })
  .transform(
    ({ former, ...track }): TotalTrack =>
      former === undefined
        ? track
        : { ...track, jumps: [{ from: former, atMs: track.last.atMs, counted: 0, rises: [] }] },
  );
