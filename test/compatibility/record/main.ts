// Records what programs saw of the latest release: see ../README.md.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Cleanup } from "../../support/peer-process.ts";
import { openDraft, packDraft } from "../archive.ts";
import { buildRelease } from "../build-release.ts";
import { protoShape } from "../grpc.ts";
import { latestRelease } from "../releases.ts";
import { recordData } from "./data.ts";
import {
  recordApi,
  recordClient,
  recordMcp,
  recordPictl,
  recordSdk,
  recordSession,
  recordSettings,
} from "./interfaces.ts";
import { isolate } from "./isolate.ts";
import { recordManual } from "./manual.ts";
import type { RecorderContext } from "./recorder.ts";

const recorders: Readonly<Record<string, (context: RecorderContext) => Promise<unknown>>> = {
  "api.json": recordApi,
  "client.json": recordClient,
  "data.json": recordData,
  "grpc.json": ({ tree }) => protoShape(tree),
  "manual.json": recordManual,
  "mcp.json": recordMcp,
  "pictl.json": recordPictl,
  "sdk.json": recordSdk,
  "session.json": recordSession,
  "settings.json": recordSettings,
};

const chosen = process.argv.slice(2);
if (chosen.some((file) => !(file in recorders))) {
  console.error("usage: node test/compatibility/record/main.ts [FILE ...]");
  console.error(`Files: ${Object.keys(recorders).join(", ")}`);
  process.exit(2);
}

const { commit } = latestRelease;
const isWanted = (file: string) => chosen.length === 0 || chosen.includes(file);
const built = await buildRelease(latestRelease);
isolate();
const folder = openDraft(commit);
for (const [file, record] of Object.entries(recorders).filter(([name]) => isWanted(name))) {
  console.log(`Recording ${file}`);
  const cleanup = new Cleanup();
  try {
    writeFileSync(join(folder, file), JSON.stringify(await record({ ...built, commit, cleanup }), null, 2));
  } finally {
    await cleanup.run();
  }
}
packDraft(commit);
