// What the gateway adds to a call. A client on a node calls a real pod there, in turns directly and through the node's peer.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PORT } from "../../support/machines/installed-peer.ts";
import { type MachineCluster, startMachineCluster } from "../../support/machines/machine-cluster.ts";
import type { Cleanup } from "../../support/peer-process.ts";
import { writeProgramImage } from "../../support/program-images.ts";
import { median, quantile } from "../../support/statistics.ts";
import type { CallTimes, TimingTask } from "./timing-client.ts";

const FUNCTION_PORT = 8080;
const SERVER = `require("node:http").createServer((_, response) => response.end("ok")).listen(${FUNCTION_PORT})`;
const NODE = "/root/node";

/** Needs `capabilities.kubernetesMachines`. @returns the difference between the median times, in ms */
export async function gatewayOverheadMs(cleanup: Cleanup): Promise<number> {
  const cluster = await startMachineCluster(cleanup, { names: ["pi-a"] });
  const [machine] = cluster.machines;
  const task: TimingTask = {
    directUrl: `http://${await deployFunction(cleanup, cluster)}:${FUNCTION_PORT}/`,
    gatewayUrl: `https://${machine.host.address}:${PORT}/api/class/timed/0/invokes/web`,
    token: cluster.access.apiToken,
    ca: await machine.run(["curl", "--fail", "--silent", `http://127.0.0.1:${PORT}/root.pem`]),
  };
  await machine.copy(process.execPath, NODE);
  const client = readFileSync(new URL("timing-client.ts", import.meta.url), "utf8");
  const output = await machine.run(
    [NODE, "--input-type=module-typescript", "--eval", client],
    JSON.stringify(task),
  );
  const { directMs, gatewayMs } = JSON.parse(output) as CallTimes;
  const summary = (times: readonly number[]): string =>
    `p50 ${median(times).toFixed(2)} ms, p99 ${quantile(times, 0.99).toFixed(2)} ms`;
  console.log(`calls: directly ${summary(directMs)}; through the gateway ${summary(gatewayMs)}`);
  return median(gatewayMs) - median(directMs);
}

/** @returns the pod's address */
async function deployFunction(
  cleanup: Cleanup,
  { kubectl, machines: [machine], pictl }: MachineCluster,
): Promise<string> {
  const archive = join(cleanup.temporaryDirectory(), "timed.tar");
  const programs = { node: process.execPath };
  await writeProgramImage(archive, { reference: "timed:1", programs, command: ["node", "--eval", SERVER] });
  await machine.copy(archive, "/root/timed.tar");
  await pictl("apps", "images", "upload", "/root/timed.tar");
  await machine.run(["tee", "/root/timed.yaml"], `name: timed\nimage: timed:1\nport: ${FUNCTION_PORT}\n`);
  await pictl("apps", "apply", "/root/timed.yaml");
  return kubectl("get", "pods", "--namespace=apps", "--output=jsonpath={.items[0].status.podIP}");
}
