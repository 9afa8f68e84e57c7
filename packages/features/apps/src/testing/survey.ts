// `node survey.ts COMPOSE FOLDER [COUNT]`: plans other people's Compose files with the real Compose, for an idle Pi.
// It prints a line for each file, and last the share that got a plan or a refusal that names its cause. Images are not looked up.
import { hash } from "node:crypto";
import { globSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { MeshError } from "@pi-controller/schema";
import { appFilesSchema, nodePlanSchema } from "../contract/index.ts";
import { diskSource } from "../files/disk-source.ts";
import { collectFiles } from "../files/index.ts";
import { planOnNode, readComposeOutput } from "../plan/index.ts";
import { runCompose, TEST_APP, TEST_FOLDER } from "./compose.ts";
import { IDLE_NODE } from "./plans.ts";

type Outcome = "planned" | "refused" | "unexplained";

async function survey(program: string, path: string): Promise<[Outcome, string]> {
  const composeFiles = [basename(path)];
  try {
    const files = appFilesSchema.parse((await collectFiles(diskSource(dirname(path)), composeFiles)).files);
    const resolution = readComposeOutput(runCompose(program, composeFiles, files));
    const app = { name: TEST_APP, folder: TEST_FOLDER, composeFiles, files, resolution };
    const { plan, web } = planOnNode({ ...app, node: IDLE_NODE, images: new Map() });
    const [refusal] = nodePlanSchema.parse(plan).refusals;
    if (refusal === undefined) return ["planned", web === null ? "no website" : `${web.service}:${web.port}`];
    const isVague = /does not know|gives no reason|panic/.test(refusal.message);
    return [isVague ? "unexplained" : "refused", refusal.message];
  } catch (error) {
    return [error instanceof MeshError ? "refused" : "unexplained", String(error)];
  }
}

const [program, folder, count = "100"] = process.argv.slice(2);
if (program === undefined || folder === undefined)
  throw new Error("Usage: node survey.ts COMPOSE FOLDER [COUNT]");
// Sorting by hash takes the same unbiased sample every time.
const paths = globSync("**/{docker-,}compose.{yml,yaml}", { cwd: folder })
  .sort((one, other) => hash("sha256", one).localeCompare(hash("sha256", other)))
  .slice(0, Number(count));
const totals: Record<Outcome, number> = { planned: 0, refused: 0, unexplained: 0 };
for (const path of paths) {
  const [outcome, detail] = await survey(program, join(folder, path));
  totals[outcome]++;
  process.stdout.write(`${outcome}\t${path}\t${detail}\n`);
}
const figures = Object.entries(totals).map(([outcome, total]) => `${outcome}=${total}`);
process.stdout.write(`${figures.join(" ")} share=${(1 - totals.unexplained / paths.length).toFixed(2)}\n`);
