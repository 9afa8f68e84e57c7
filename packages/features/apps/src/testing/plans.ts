import { type NodePlan, nodePlanSchema } from "../contract/index.ts";
import { appFile } from "../files/index.ts";
import {
  type NodeFacts,
  type PlanInput,
  planOnNode,
  type Revision,
  readComposeOutput,
} from "../plan/index.ts";
import { recordedCompose, TEST_APP, TEST_FOLDER } from "./compose.ts";

export const GIB = 1_024 ** 3;

/** A Pi with 4 GiB that runs nothing. */
export const IDLE_NODE: NodeFacts = {
  id: "node-0001",
  name: "pi-a",
  platform: "linux/arm64",
  totalMemoryBytes: 4 * GIB,
  availableMemoryBytes: 3 * GIB,
  canLimitMemory: true,
  freeDiskBytes: 20 * GIB,
  addresses: ["192.168.1.10"],
  routes: ["0.0.0.0/0", "192.168.1.0/24"],
  ports: [],
  paths: ["/", "/dev", "/etc/localtime", "/etc/timezone", "/proc", "/sys", "/var/run/docker.sock"],
  containers: [],
  networks: ["bridge", "host", "none"],
  volumes: [],
  foreignVolumes: [],
};

/** @param others the texts of the other files, by path */
export function revisionOf(compose: string, others: Readonly<Record<string, string>> = {}): Revision {
  const files = Object.entries({ "compose.yaml": compose, ...others }).map(([path, text]) =>
    appFile(path, text),
  );
  return { files, composeFiles: ["compose.yaml"], resolution: readComposeOutput(recordedCompose(files)) };
}

/** A Compose file whose service `web` has these fields, in YAML's flow style. */
export function webWith(fields: string, rest = ""): string {
  return `services:\n  web: { image: nginx, restart: always, ${fields} }\n${rest}`;
}

export interface PlanOptions extends Partial<Pick<PlanInput, "images" | "previous" | "web">> {
  readonly files?: Readonly<Record<string, string>>;
  readonly node?: Partial<NodeFacts>;
}

/** Plans a Compose file on `IDLE_NODE`, and checks the plan against the API's schema. */
export function planOf(
  compose: string,
  { files, node, ...options }: PlanOptions = {},
): NodePlan & Pick<ReturnType<typeof planOnNode>, "web"> {
  const { plan, web } = planOnNode({
    ...revisionOf(compose, files),
    name: TEST_APP,
    folder: TEST_FOLDER,
    node: { ...IDLE_NODE, ...node },
    images: new Map(),
    ...options,
  });
  return { ...nodePlanSchema.parse(plan), web };
}

/** The refusals as lines of `CAUSE: MESSAGE`; empty if there are none. */
export function refusalsOf(compose: string, options?: PlanOptions): string {
  return planOf(compose, options)
    .refusals.map(({ cause, message }) => `${cause}: ${message}`)
    .join("\n");
}
