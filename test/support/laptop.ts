import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { dirname, join } from "node:path";
import { filesIn } from "../../scripts/files.ts";
import type { Cleanup } from "./peer-process.ts";
import { PYTHON } from "./python.ts";

/** A user's computer: Node, npm and Python, an empty project folder, and neither a checkout nor a registry. */
export interface Laptop {
  readonly project: string;
  /**
   * Runs a script in a terminal, in the project's folder.
   *
   * @param answers what to type, by prompt
   * @returns its output
   * @throws Error with that output, when a command fails
   */
  run(script: string, answers?: Readonly<Record<string, string>>): Promise<string>;
  /** Lists the files in the user's home that contain a text. The project, and npm's logs and cache, are all there. */
  filesWith(text: string): string[];
}

export async function startLaptop(cleanup: Cleanup): Promise<Laptop> {
  const home = cleanup.temporaryDirectory();
  const project = join(home, "project");
  mkdirSync(project);
  const registry = createServer((socket) => socket.destroy());
  await once(registry.listen(0, "127.0.0.1"), "listening");
  cleanup.add(() => void registry.close());
  const env = {
    HOME: home,
    SHELL: "/bin/bash",
    PATH: [join(home, "bin"), dirname(process.execPath), dirname(PYTHON), process.env.PATH].join(":"),
    npm_config_prefix: home,
    npm_config_registry: `http://127.0.0.1:${(registry.address() as AddressInfo).port}/`,
    npm_config_fetch_retries: "0",
  };
  return {
    project,
    async run(script, answers = {}) {
      const command = ["--quiet", "--return", "--command", `set -eo pipefail\n${script}`, "/dev/null"];
      const child = spawn("script", command, { cwd: project, env });
      cleanup.add(() => void child.kill());
      const open = new Map(Object.entries(answers));
      let output = "";
      child.stdout.on("data", (chunk: Buffer) => {
        output += chunk.toString();
        for (const [prompt, answer] of open) {
          if (output.includes(prompt) && open.delete(prompt)) child.stdin.write(`${answer}\r`);
        }
      });
      const [code] = (await once(child, "close")) as [number | null];
      if (code !== 0) throw new Error(`The script ended with ${code}:\n${output}`);
      return output;
    },
    filesWith: (text) => [...filesIn(home)].filter((file) => readFileSync(join(home, file)).includes(text)),
  };
}
