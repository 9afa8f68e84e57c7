import {
  type CustomCommand,
  contextFlag,
  NotLoggedInError,
  outputFlag,
  plainText,
  printAs,
  readArguments,
  watchFlag,
} from "@pi-controller/cli-kit";
import { getMesh } from "@pi-controller/nodes/contract";
import { MeshError } from "@pi-controller/schema";
import { withMesh } from "../connection/mesh-session.ts";
import { isRefusal, recordFailures } from "../if-answered.ts";
import { VERSION } from "../version.ts";
import { readStatus } from "./read-status.ts";
import { listText, statusText } from "./status-text.ts";

const flags = { output: outputFlag, context: contextFlag } as const;
const statusFlags = { ...flags, watch: watchFlag } as const;

export const statusCommand: CustomCommand = {
  summary: "Show the state of the mesh at a glance",
  flags: statusFlags,
  example: "",
  run(args, { env, terminal }) {
    const { values } = readArguments(args, statusFlags, 0);
    return withMesh(env, values.context, async (mesh) => {
      const { caller, failures } = recordFailures(mesh);
      const status = await readStatus(await mesh.client(), caller);
      await printAs(values.output, { data: status, text: statusText(status) }, terminal);
      // Missing problems would otherwise read as good news.
      const [failure] = failures;
      if (failure !== undefined)
        throw new MeshError(failure.code, `The status is incomplete: ${failure.message}`, failure.details);
    });
  },
};

export const whoamiCommand: CustomCommand = {
  summary: "Show who you are logged in as",
  flags,
  example: "",
  run(args, { env, terminal }) {
    const { values } = readArguments(args, flags, 0);
    return withMesh(env, values.context, async (mesh) => {
      const { meshName, principal } = await (await mesh.client()).session.status();
      if (principal === null) throw new MeshError("UNAUTHENTICATED", "Your login is no longer valid");
      const { roles, userName } = principal;
      await printAs(
        values.output,
        { data: { userName, roles, meshName }, text: `${plainText(userName)}\n` },
        terminal,
      );
      if (values.output === undefined)
        terminal.note(`${plainText(`Roles in ${meshName}: ${listText(roles)}`)}\n`);
    });
  },
};

export const versionCommand: CustomCommand = {
  summary: "Show the versions of pictl and of the node that it talks to",
  flags,
  example: "",
  async run(args, { env, terminal }) {
    const { values } = readArguments(args, flags, 0);
    let node: { readonly name: string; readonly version: string } | null = null;
    try {
      const { name, version } = await withMesh(env, values.context, (session) => session.call(getMesh, {}));
      node = { name, version };
    } catch (error) {
      const hasNoMesh = error instanceof NotLoggedInError && values.context === undefined;
      if (!hasNoMesh && !isRefusal(error)) throw error;
      terminal.note(`The node's version is unknown: ${plainText((error as Error).message)}\n`);
    } finally {
      // The version of pictl is useful even without a mesh.
      const text = `pictl ${VERSION}\n${node === null ? "" : `${plainText(`Pi-Controller ${node.version} on ${node.name}`)}\n`}`;
      await printAs(values.output, { data: { pictl: VERSION, node }, text }, terminal);
    }
  },
};
