// Follows docs/guides/apps.md on test machines, with the guide's own files and commands.
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { examplesInSection } from "../examples.ts";
import { findProgram } from "../find-program.ts";
import type { Cleanup } from "../peer-process.ts";
import { writeProgramImage } from "../program-images.ts";
import { PORT } from "./installed-peer.ts";
import type { MachineMesh } from "./machine-mesh.ts";

const GUIDE = "docs/guides/apps.md";
const DIRECTORY = "/root/guide";

export interface AppGuide {
  /** Runs the commands under one heading of the guide. Returns their output, or throws with it. */
  readonly follow: (heading: string) => Promise<string>;
  /** Runs a script in the directory with the guide's files. */
  readonly shell: (script: string) => Promise<string>;
}

/**
 * Puts the guide's files on the first machine, where pictl is logged in. No registry can be reached, so the images are built from this
 * computer's Node and Valkey instead of by the guide's Docker commands.
 */
export async function prepareAppGuide(cleanup: Cleanup, mesh: MachineMesh): Promise<AppGuide> {
  const [machine] = mesh.machines;
  const files = cleanup.temporaryDirectory();
  await Promise.all([
    writeFile(join(files, "hello.yaml"), blockOf("Plan", "yaml")),
    writeProgramImage(join(files, "greeter.tar"), {
      reference: "greeter:1.0",
      programs: { node: process.execPath },
      files: { "server.mjs": blockOf("Build an image", "js") },
      command: ["node", "/server.mjs"],
    }),
    writeProgramImage(join(files, "valkey.tar"), {
      reference: "valkey/valkey:9.1.0-alpine",
      programs: Object.fromEntries(["valkey-server", "valkey-cli"].map((name) => [name, pathOf(name)])),
      command: ["valkey-server"],
    }),
  ]);
  await machine.copy(files, DIRECTORY);

  // On standard input, the token stays out of the error of a command that fails.
  const shell = (script: string) =>
    machine.run(["sh", "-ec", `TOKEN=$(cat); cd ${DIRECTORY}\n${script}`], mesh.access.apiToken);
  await shell(`curl --fail --silent --remote-name http://127.0.0.1:${PORT}/root.pem`);
  return {
    shell,
    follow: (heading) => shell(blockOf(heading, "sh").replaceAll("pi-a.local", machine.host.address)),
  };
}

function blockOf(heading: string, language: string): string {
  const block = examplesInSection(GUIDE, heading).find((example) => example.language === language);
  if (block === undefined) throw new Error(`"${heading}" of ${GUIDE} has no ${language} block`);
  return `${block.text}\n`;
}

function pathOf(program: string): string {
  const path = findProgram(program);
  if (path === undefined) throw new Error(`${program} is not on the PATH`);
  return path;
}
