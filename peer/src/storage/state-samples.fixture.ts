import { stateValue } from "@pi-controller/feature/state";
import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import { entrySchema } from "@pi-controller/roster";
import type { Envelope } from "@pi-controller/trust";
import { cardNoteFormat } from "../member/card-guard.ts";
import { clockNoteFormat } from "../member/local-node.ts";
import type { ownState } from "./data-directory.ts";
import { unsavedStatementsFormat } from "./unsaved-statements.ts";

function envelopeOf(statement: object): Envelope {
  return {
    statement: JSON.stringify(statement),
    signatures: [{ by: { kind: "authority" }, value: "A".repeat(86) }],
  };
}

const time = "2026-01-01T00:00:00.000Z";
const record = {
  id: "12D3KooWNode000001",
  kind: "peer",
  labels: {},
  createdAt: time,
  updatedAt: time,
} as const;

export const stateSamples: StateSamples<typeof ownState> = {
  card: stateSample(cardNoteFormat, [{ serial: "0x1a2b3c4d" }, { serial: "0x5e6f7a8b" }]),
  clock: stateSample(clockNoteFormat, [
    { bootId: "first", startedUptimeMs: 9_000, source: "time-server", retentionMs: 1_000 },
    { bootId: "second", startedUptimeMs: 8_000, source: null, retentionMs: 2_000 },
  ]),
  ownEntry: stateSample(stateValue(entrySchema), [
    { record: { ...record, name: "pi-a" } },
    { record: { ...record, name: "shed" } },
  ]),
  unsavedStatements: stateSample(unsavedStatementsFormat, [
    envelopeOf({ kind: "revocation" }),
    envelopeOf({ kind: "user" }),
  ]),
};
