// The wall-clock time of `pictl` commands: `npm run bench -- cli`.
//
// In turns, 20 times each: `pictl --version`, `pictl get nodes` over HTTPS in a mesh of three, and `kubectl version
// --client`.
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { bundleDirectory } from "../../scripts/processes.ts";
import { kubectlProgram } from "../support/kubernetes-tools.ts";
import { enrolMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { median } from "../support/statistics.ts";

const ROUNDS = 20;

const cleanup = new Cleanup();
try {
  const [peer] = await enrolMesh(cleanup, 3, { meshName: "bench" });
  if (peer === undefined) throw new Error("There is a mesh");
  const env = {
    ...process.env,
    NODE: process.execPath,
    PICTL_CONFIG: join(cleanup.temporaryDirectory(), "config.json"),
    PICTL_PASSWORD: peer.access.password,
  };
  const pictl = join(bundleDirectory, "pictl");
  const root = new X509Certificate(await (await fetch(`${peer.url}/root.pem`)).text());
  const url = peer.url.replace("http:", "https:");
  const login = ["login", url, "--user", peer.access.userName, "--fingerprint", root.fingerprint256];
  execFileSync(pictl, login, { env, stdio: "pipe" });

  const commands = {
    version: [pictl, "--version"],
    nodes: [pictl, "get", "nodes"],
    kubectl: [kubectlProgram, "version", "--client"],
  } as const;
  const times = { version: [] as number[], nodes: [] as number[], kubectl: [] as number[] };
  for (let round = 0; round < ROUNDS; round++) {
    for (const name of ["version", "nodes", "kubectl"] as const) {
      const [program, ...args] = commands[name];
      const startedMs = performance.now();
      execFileSync(program, args, { env, stdio: "pipe" });
      times[name].push(performance.now() - startedMs);
    }
  }
  const [version, nodes, kubectl] = [median(times.version), median(times.nodes), median(times.kubectl)];
  console.log(`kubectl version --client: ${kubectl.toFixed(0)} ms`);
  console.log(
    `cli version_ms=${version.toFixed(0)} nodes_ms=${nodes.toFixed(0)} kubectl_ratio=${(version / kubectl).toFixed(2)}`,
  );
} finally {
  await cleanup.run();
}
process.exit(0);
