import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { repositoriesFormat } from "../backup/app-backups.ts";
import { passwordsFormat } from "../backup/passwords.ts";
import type { manifest } from "../manifest.ts";
import { copiesFormat } from "../node/local-apps.ts";
import { appRecordSchema } from "../records.ts";

const id = "01JAAAAAAAAAAAAAAAAAAAA001";
const at = new Date(0).toISOString();
const passwords = ["p".repeat(43), "q".repeat(43)];
const place = { keeper: sampleNodeId(2), target: null };
const record = appRecordSchema.parse({
  name: "wiki",
  version: 1,
  state: "running",
  revision: { number: 1, digest: "a".repeat(64), at, web: null, domain: null, isCertified: false },
  previous: null,
  labels: null,
  instances: [{ node: sampleNodeId(1), copy: id }],
  isNameless: false,
  backup: { ...place, everyHours: 24, keep: 14 },
  waitSeconds: 120,
  signature: "signature",
});

export const stateSamples: StateSamples<typeof manifest> = {
  copies: stateSample(copiesFormat, [
    { committed: { operation: id, record }, outdated: ["wiki:1"] },
    { fenced: { copy: id, at, isDeleted: true } },
  ]),
  repositories: stateSample(
    repositoriesFormat,
    passwords.map((password) => ({ ...place, id, password, trials: {} })),
  ),
  passwords: stateSample(passwordsFormat, passwords),
};
