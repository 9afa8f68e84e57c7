// Recorders of the interfaces that programs and scripts use.
import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import type { run } from "../../../packages/cli/src/run.ts";
import { type ApiShape, shapeOf } from "../api-shape.ts";
import { certificateRequest, pisOf } from "../client-inputs.ts";
import type { work } from "../client-program.ts";
import { listMcpTools, type McpTools } from "../mcp.ts";
import { loggedInPictl, type RecordedCommand } from "../pictl.ts";
import type { RecordedSettings } from "../releases.ts";
import { callSdk, type RecordedCall, type RecordedSdk, type Sdk, sdkFunctions } from "../sdk.ts";
import { type Part, Player } from "../session.ts";
import { scriptsOf, understood } from "../settings.ts";
import { serveK3s, startPeers } from "../start-peers.ts";
import { startWatchedPeer } from "../watched-peer.ts";
import { type RecorderContext, scriptOf } from "./recorder.ts";
import { recordSteps } from "./steps.ts";

export async function recordApi({ cleanup, program }: RecorderContext): Promise<ApiShape> {
  const { url, access } = await startWatchedPeer(cleanup, program);
  const headers = { authorization: `Bearer ${access.apiToken}` };
  return shapeOf(await (await fetch(`${url}/api/v1/openapi.json`, { headers })).json());
}

export async function recordMcp({ cleanup, program }: RecorderContext): Promise<McpTools> {
  const { access, peerUrl } = await startWatchedPeer(cleanup, program);
  return listMcpTools(peerUrl, access);
}

export async function recordSession({ cleanup, commit, program }: RecorderContext): Promise<Part[]> {
  const peer = { program, flags: await serveK3s(cleanup) };
  const start = async () => new Player(cleanup, await startPeers(cleanup, [peer, peer]));
  const players = [await start(), await start()] as const;
  const session: Part[] = [];
  for (const { about, steps } of scriptOf(commit, "session.json")) {
    session.push({ about, steps: await recordSteps(steps, players) });
  }
  return session;
}

/** The program is copied into the release's tree, so that it imports that release's client. */
export async function recordClient({ cleanup, program, tree }: RecorderContext): Promise<unknown> {
  const there = join(tree, "test", "compatibility");
  mkdirSync(there, { recursive: true });
  cpSync(join(import.meta.dirname, "..", "client-program.ts"), join(there, "client-program.ts"));
  const loaded = (await import(join(there, "client-program.ts"))) as { work: typeof work };
  const [first, second] = pisOf((await startPeers(cleanup, [{ program }, { program }])).names);
  return loaded.work(first, second, certificateRequest);
}

export async function recordSdk({ cleanup, commit, program, tree }: RecorderContext): Promise<RecordedSdk> {
  const sdk: Sdk = {
    main: (await import(join(tree, "packages/client/src/index.ts"))) as Sdk["main"],
    procedures: (await import(join(tree, "packages/client/src/procedures.ts"))) as Sdk["procedures"],
  };
  const peer = await startWatchedPeer(cleanup, program);
  const functions = sdkFunctions(sdk, peer);
  const calls: RecordedCall[] = [];
  for (const call of scriptOf(commit, "sdk.json").calls) calls.push(await callSdk(functions, peer, call));
  const methods = [...functions.keys()].filter((path) => path.startsWith("mesh."));
  for (const path of methods.filter((method) => !calls.some(({ call }) => call === method))) {
    console.warn(`sdk.json has no call of ${path}. Add one, and a command line to pictl.json.`);
  }
  return { functions: [...functions.keys()], calls };
}

export async function recordPictl({
  cleanup,
  commit,
  program,
  tree,
}: RecorderContext): Promise<RecordedCommand[]> {
  const loaded = (await import(join(tree, "packages/cli/src/run.ts"))) as { run: typeof run };
  const pictl = loggedInPictl(
    loaded.run,
    await startWatchedPeer(cleanup, program),
    cleanup.temporaryDirectory(),
  );
  const commands: RecordedCommand[] = [];
  for (const { run: line, stdin } of scriptOf(commit, "pictl.json")) {
    const command = { run: line, ...(stdin !== undefined && { stdin }) };
    const { exitCode, requests, stdout, stderr } = await pictl(command);
    const sends = requests.at(-1);
    if (exitCode !== 0 && sends === undefined) console.warn(`pictl ${line}: ${stderr}`);
    const hasFormat = /(-o|--output)[ =](json|yaml|name)/.test(line);
    commands.push({ ...command, exitCode, ...(sends && { sends }), ...(hasFormat && { prints: stdout }) });
  }
  return commands;
}

export async function recordSettings({
  cleanup,
  commit,
  program,
  tree,
}: RecorderContext): Promise<RecordedSettings> {
  const directory = cleanup.temporaryDirectory();
  const settings = scriptOf(commit, "settings.json").settings.map((written) => {
    const prints = understood(written, { program, directory });
    // Their defaults depend on the machine and the user.
    const { "data-dir": _, name: __, ...portable } = prints as Record<string, unknown>;
    const usesDefaults = written.environment === undefined && written.flags === undefined;
    return { ...written, prints: usesDefaults ? portable : prints };
  });
  return { settings, scripts: scriptsOf(tree) };
}
