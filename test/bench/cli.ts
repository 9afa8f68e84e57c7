// The wall-clock and CPU time of `pictl` commands: `npm run bench -- cli`.
//
// In turns, 20 times each: `pictl --version`, `pictl get nodes` over HTTPS in a mesh of three, a minimal Node script that makes
// the same request, and `kubectl version --client`.
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { bundleDirectory } from "../../scripts/processes.ts";
import { kubectlProgram } from "../support/kubernetes-tools.ts";
import { enrolMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { median } from "../support/statistics.ts";

const ROUNDS = 20;

/** CommonJS, because importing `node:https` into an ES module would also load `fetch`. */
const SCRIPT = `
const { rootCertificate, token, urls } = require(process.env.PICTL_CONFIG).contexts.bench;
const options = { ca: rootCertificate, headers: { authorization: "Bearer " + token } };
require("node:https").get(urls[0] + "/api/v2/nodes", options, (response) => {
  let text = "";
  response.on("data", (chunk) => (text += chunk));
  response.on("end", () => console.log(JSON.parse(text).items.map(({ name }) => name).join("\\n")));
});`;

interface Times {
  readonly wallMs: number;
  readonly cpuMs: number;
}

/** Uses bash's `time`, because Node does not report a child's CPU time. */
function timesOf(command: readonly string[], env: NodeJS.ProcessEnv): Times {
  const timed = ["-c", 'TIMEFORMAT="%R %U %S"; { time "$@" >&3 2>&3; } 3>&2 2>&1', "bash", ...command];
  const seconds = execFileSync("bash", timed, { env, encoding: "utf8", stdio: "pipe" }).replaceAll(",", ".");
  const [wallMs = 0, userMs = 0, systemMs = 0] = seconds.split(" ").map((each) => Number(each) * 1_000);
  return { wallMs, cpuMs: userMs + systemMs };
}

const cleanup = new Cleanup();
try {
  const [peer] = await enrolMesh(cleanup, 3, { meshName: "bench" });
  if (peer === undefined) throw new Error("There is a mesh");
  const env = {
    ...process.env,
    NODE: process.execPath,
    // Parsing extra certificates would add the same time to both sides, and flatter the ratio.
    NODE_EXTRA_CA_CERTS: undefined,
    XDG_CACHE_HOME: cleanup.temporaryDirectory(),
    PICTL_CONFIG: join(cleanup.temporaryDirectory(), "config.json"),
    PICTL_PASSWORD: peer.access.password,
  };
  const pictl = join(bundleDirectory, "pictl");
  const root = new X509Certificate(await (await fetch(`${peer.url}/root.pem`)).text());
  const url = peer.url.replace("http:", "https:");
  const login = ["login", url, "--user", peer.access.userName, "--fingerprint", root.fingerprint256];
  execFileSync(pictl, login, { env, stdio: "pipe" });

  const script = join(cleanup.temporaryDirectory(), "nodes.cjs");
  writeFileSync(script, SCRIPT);
  const rounds = Array.from({ length: ROUNDS }, () => ({
    version: timesOf([pictl, "--version"], env),
    nodes: timesOf([pictl, "get", "nodes"], env),
    script: timesOf([process.execPath, script], env),
    kubectl: timesOf([kubectlProgram, "version", "--client"], env),
  }));
  const medianOf = (name: keyof (typeof rounds)[number], time: keyof Times = "wallMs") =>
    median(rounds.map((round) => round[name][time]));
  const [version, nodes, kubectl] = [medianOf("version"), medianOf("nodes"), medianOf("kubectl")];
  const [nodesCpu, scriptCpu] = [medianOf("nodes", "cpuMs"), medianOf("script", "cpuMs")];
  console.log(`kubectl version --client: ${kubectl.toFixed(0)} ms`);
  console.log(`CPU time: pictl get nodes ${nodesCpu.toFixed(0)} ms, the script ${scriptCpu.toFixed(0)} ms`);
  console.log(
    `cli version_ms=${version.toFixed(0)} nodes_ms=${nodes.toFixed(0)} kubectl_ratio=${(version / kubectl).toFixed(2)} script_ratio=${(nodesCpu / scriptCpu).toFixed(2)}`,
  );
} finally {
  await cleanup.run();
}
process.exit(0);
