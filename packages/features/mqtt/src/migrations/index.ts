import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { ImportContext, MigrationContext } from "@pi-controller/feature/migration";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource, withLostEdits } from "@pi-controller/feature/resources/migrations";
import { splitOldFile } from "@pi-controller/feature/secrets/migrations";
import { stateMap } from "@pi-controller/feature/state";
import * as z from "zod";
import type { manifest } from "../manifest.ts";

/** Stands for the password of a backup that was made before backups had any. */
const UNSAVED = "0".repeat(64);

const source = formerSource(
  "mqtt",
  () =>
    z.object({
      version: z.int(),
      settings: z.looseObject({}).nullable(),
      secretDigest: z.string().nullable(),
      signature: z.string(),
      lineage: z.unknown().optional(),
    }),
  ({ lineage, secretDigest, settings, signature, version }) => ({
    ...{ name: "mqtt", key: "connection", lineage, signature, version },
    digest: hash("sha256", canonicalJson({ kind: "mqtt connection", secretDigest, settings, version })),
    content: settings && { ...settings, secretDigest },
  }),
);

export const formerConnection: Formerly = {
  sources: withLostEdits(source),
  backup(saved) {
    const { hasPassword, ...spec } = Object(saved) as Record<string, unknown>;
    return { resources: [{ secretDigest: hasPassword === true ? UNSAVED : null, ...spec }] };
  },
  secret(json) {
    const { data } = z.object({ salt: z.string(), password: z.string() }).safeParse(json);
    return data && { text: JSON.stringify([data.salt, data.password]), value: data.password };
  },
};

export function migrate(context: Pick<ImportContext, "ownEdits"> & MigrationContext<typeof manifest>) {
  const file = context.state.open("password", stateMap(z.unknown()));
  return splitOldFile(context, file, { kind: "mqtt", formerly: formerConnection });
}
