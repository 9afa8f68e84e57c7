import { cleanText, type RootAccess } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { listContainers } from "./containers.ts";
import type { LogQuery } from "./inputs.ts";
import { requireAllowed } from "./permission.ts";
import type { ContainerStatus, LogLine } from "./results.ts";

const MAX_LINE_LENGTH = 8_192;
/** Half of what the helper may answer. */
const MAX_TOTAL_BYTES = 1_048_576;

/**
 * Merges the logs of an app's containers.
 *
 * @returns the newest lines, oldest first. They may contain secrets
 */
export async function readLogs(access: RootAccess, query: LogQuery): Promise<readonly LogLine[]> {
  await requireAllowed(access);
  const { after = "", app, limit, service } = query;
  const containers = (await listContainers(access, app)).filter(
    (one) => service === undefined || one.service === service,
  );
  const logs = await Promise.all(containers.map((container) => readLog(access, container, query)));
  const lines = logs
    .flat()
    .filter(({ time }) => time > after)
    .toSorted((one, other) => Number(one.time > other.time) - Number(one.time < other.time))
    .slice(-limit);
  let bytes = 0;
  const lastLeftOut = lines.findLastIndex((line) => {
    bytes += Buffer.byteLength(JSON.stringify(line));
    return bytes > MAX_TOTAL_BYTES;
  });
  return lines.slice(lastLeftOut + 1);
}

async function readLog(access: RootAccess, container: ContainerStatus, query: LogQuery): Promise<LogLine[]> {
  const { after, limit, since } = query;
  const start = after ?? since;
  const flags = ["--timestamps", `--tail=${limit}`, ...(start === undefined ? [] : [`--since=${start}`])];
  try {
    const output = await access.run("docker", ["logs", ...flags, container.id]);
    // Docker's own errors, as for a driver that keeps no log, have no timestamp.
    return (["stdout", "stderr"] as const).flatMap((stream) =>
      Array.from(
        output[stream].matchAll(/(?<=^|\n)([\d-]{10}T[\d:.]{18}Z) ([^\n]*)/g),
        ([, time = "", text = ""]) => ({
          time,
          service: container.service ?? container.name,
          stream,
          text: cleanText(text).slice(0, MAX_LINE_LENGTH),
        }),
      ),
    );
  } catch (error) {
    // Very long lines exceed the limit on a program's output.
    if (!(error instanceof MeshError) || error.code !== "INTERNAL" || limit === 1) throw error;
    return readLog(access, container, { ...query, limit: Math.ceil(limit / 8) });
  }
}
