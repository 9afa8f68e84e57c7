// `npm run pictures`: renews the manual's pictures from the demo of `npm start`.
import { globSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { capabilities } from "../test/capabilities.ts";
import { launchBrowser } from "../test/support/browser.ts";
import { Cleanup } from "../test/support/peer-process.ts";
import { Camera } from "./pictures/camera.ts";
import { startDemo } from "./pictures/demo.ts";
import { scenes } from "./pictures/scenes.ts";
import { repositoryRoot } from "./processes.ts";

const DIRECTORY = join(repositoryRoot, "docs", "pictures");
/** Every peer's package includes the pictures. */
const MAX_TOTAL_BYTES = 1_500_000;

/** @returns the problems; a picture that has one stays as it was */
async function takePictures(cleanup: Cleanup): Promise<string[]> {
  const browser = await launchBrowser(cleanup);
  const demo = await startDemo(cleanup);
  const camera = await Camera.open(browser, demo.url, demo.access);
  const problems: string[] = [];
  for (const [name, scene] of Object.entries(scenes)) {
    try {
      writeFileSync(join(DIRECTORY, `${name}.png`), await scene(camera, demo));
      console.log(`${name}.png`);
    } catch (error) {
      problems.push(`${name}.png: ${error instanceof Error ? error.message : String(error)}`);
    }
  }
  return problems;
}

function deleteUnused(): void {
  const pages = globSync(["*.md", "{docs,firmware-notes}/**/*.md"], { cwd: repositoryRoot });
  const text = pages.map((page) => readFileSync(join(repositoryRoot, page), "utf8")).join("\n");
  for (const file of readdirSync(DIRECTORY).filter((each) => !text.includes(`pictures/${each}`))) {
    rmSync(join(DIRECTORY, file));
    console.log(`Deleted ${file}, which no page shows.`);
  }
}

if (capabilities.browser.missing !== undefined) {
  console.error(`This command ${capabilities.browser.missing}.`);
  process.exit(1);
}
const cleanup = new Cleanup();
let problems: string[];
try {
  problems = await takePictures(cleanup);
} finally {
  await cleanup.run();
}
deleteUnused();
const bytes = readdirSync(DIRECTORY).reduce((sum, file) => sum + statSync(join(DIRECTORY, file)).size, 0);
console.log(`The pictures take ${bytes} of at most ${MAX_TOTAL_BYTES} bytes.`);
for (const problem of problems) console.error(problem);
process.exitCode = problems.length > 0 || bytes > MAX_TOTAL_BYTES ? 1 : 0;
