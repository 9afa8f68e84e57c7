import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Cleanup } from "../../test/support/peer-process.ts";
import { waitFor } from "../../test/support/wait.ts";
import { bearer, type MeshAccess } from "../mesh-setup.ts";
import { nodeCommand, repositoryRoot } from "../processes.ts";

/** The zone of the mesh and of the browser, so that pictures do not depend on who takes them. */
export const TIME_ZONE = "Europe/Berlin";

/** A running mesh of `npm start`. */
export interface Demo {
  /** The page of pi-a. */
  readonly url: string;
  readonly directory: string;
  readonly access: MeshAccess;
  /** Asks pi-a as the admin. @param path below `/api/v2/` @throws Error if the request is refused */
  api<Answer>(method: string, path: string, body?: object): Promise<Answer>;
}

/** Runs `npm start`, and waits until its mesh is ready. */
export async function startDemo(cleanup: Cleanup): Promise<Demo> {
  const directory = cleanup.temporaryDirectory();
  // With this folder, the demo simulates clusters even on a machine that has Kubernetes' programs.
  mkdirSync(join(directory, "k3s-releases"));
  const [program, ...flags] = nodeCommand;
  const child = spawn(
    program,
    [...flags, join(repositoryRoot, "scripts", "start.ts"), "--data-dir", directory],
    {
      env: { ...process.env, TZ: TIME_ZONE },
      stdio: ["ignore", "pipe", "inherit"],
    },
  );
  const exited = once(child, "exit");
  cleanup.add(() => child.kill("SIGTERM") && exited);
  let output = "";
  child.stdout.on("data", (chunk: Buffer) => {
    output += chunk.toString();
  });
  const [, url = "", userName = "", password = ""] = await waitFor("the demo has started", () =>
    / {2}pi-a {2}(http\S+).*Log in as (\S+) with the password (\S+)\n/s.exec(output),
  );
  const access = { userName, password, apiToken: readFileSync(join(directory, "api-token"), "utf8") };
  const api = async <Answer>(method: string, path: string, body?: object): Promise<Answer> => {
    const headers = { "content-type": "application/json", ...bearer(access) };
    const answer = await fetch(`${url}/api/v2/${path}`, {
      method,
      headers,
      body: body ? JSON.stringify(body) : null,
    });
    const text = await answer.text();
    if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${text}`);
    return (answer.headers.get("content-type")?.includes("json") ? JSON.parse(text) : text) as Answer;
  };
  await waitFor("the demo's cluster is ready", async () => {
    const { items } = await api<{ items: { state: string }[] }>("GET", "operations");
    return items.some(({ state }) => state === "done");
  });
  return { url, directory, access, api };
}
