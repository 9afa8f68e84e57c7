// Recorders of the interfaces that programs and scripts use.
import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import type { run } from "../../../packages/cli/src/run.ts";
import { type ApiShape, shapeOf } from "../api-shape.ts";
import type { work } from "../client-program.ts";
import { listMcpTools, type McpTools } from "../mcp.ts";
import { loggedInPictl, type RecordedCommand } from "../pictl.ts";
import { type RecordedSettings, recording } from "../releases.ts";
import { callSdk, type RecordedCall, type RecordedSdk, type Sdk, sdkFunctions } from "../sdk.ts";
import { type Part, Player } from "../session.ts";
import { scriptsOf, understood } from "../settings.ts";
import { serveK3s, startPeers } from "../start-peers.ts";
import { startWatchedPeer } from "../watched-peer.ts";
import type { RecorderContext } from "./recorder.ts";
import { recordSteps } from "./steps.ts";

/** The functions that the manual shows, apart from those of `meshMethods`, which are all called. */
const DOCUMENTED =
  /^(main\.(createClient|holdReservation|MeshError)|procedures\.(meshMethods|followAppLogs|OutputLines|startJob|watchJob)|client\.(calls|events|follow|gpio|nodes|objects|session))\b/;

export async function recordApi({ cleanup, program }: RecorderContext): Promise<ApiShape> {
  const { url, access } = await startWatchedPeer(cleanup, program);
  const headers = { authorization: `Bearer ${access.apiToken}` };
  return shapeOf(await (await fetch(`${url}/api/v2/openapi.json`, { headers })).json());
}

export async function recordMcp({ cleanup, program }: RecorderContext): Promise<McpTools> {
  const { access, peerUrl } = await startWatchedPeer(cleanup, program);
  return listMcpTools(peerUrl, access);
}

export async function recordSession({ cleanup, program }: RecorderContext): Promise<Part[]> {
  const peer = { program, flags: await serveK3s(cleanup) };
  const start = async () => new Player(cleanup, await startPeers(cleanup, [peer, peer]));
  const players = [await start(), await start()] as const;
  const session: Part[] = [];
  for (const { about, steps } of recording("session.json")) {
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
  const { access, peerUrl } = await startWatchedPeer(cleanup, program);
  return loaded.work(peerUrl, access);
}

export async function recordSdk({ cleanup, program, tree }: RecorderContext): Promise<RecordedSdk> {
  const sdk: Sdk = {
    main: (await import(join(tree, "packages/client/src/index.ts"))) as Sdk["main"],
    procedures: (await import(join(tree, "packages/client/src/procedures.ts"))) as Sdk["procedures"],
  };
  const peer = await startWatchedPeer(cleanup, program);
  const functions = sdkFunctions(sdk, peer);
  const calls: RecordedCall[] = [];
  for (const call of recording("sdk.json").calls) calls.push(await callSdk(functions, peer, call));
  return { functions: [...functions.keys()].filter((path) => DOCUMENTED.test(path)), calls };
}

export async function recordPictl({ cleanup, program, tree }: RecorderContext): Promise<RecordedCommand[]> {
  const loaded = (await import(join(tree, "packages/cli/src/run.ts"))) as { run: typeof run };
  const pictl = loggedInPictl(
    loaded.run,
    await startWatchedPeer(cleanup, program),
    cleanup.temporaryDirectory(),
  );
  const commands: RecordedCommand[] = [];
  for (const { args, stdin } of recording("pictl.json")) {
    const command = { args, ...(stdin !== undefined && { stdin }) };
    const line = args.join(" ");
    const { exitCode, requests, stdout, stderr } = await pictl(command);
    const sends = requests.at(-1);
    if (exitCode !== 0 && sends === undefined) console.warn(`pictl ${line}: ${stderr}`);
    const hasFormat = /(-o|--output)[ =](json|yaml|name)/.test(line);
    commands.push({ ...command, exitCode, ...(sends && { sends }), ...(hasFormat && { prints: stdout }) });
  }
  return commands;
}

export async function recordSettings({ cleanup, program, tree }: RecorderContext): Promise<RecordedSettings> {
  const directory = cleanup.temporaryDirectory();
  const settings = recording("settings.json").settings.map((written) => {
    const prints = understood(written, { program, directory });
    // Their defaults depend on the machine and the user.
    const { "data-dir": _, name: __, ...portable } = prints as Record<string, unknown>;
    const usesDefaults = written.environment === undefined && written.flags === undefined;
    return { ...written, prints: usesDefaults ? portable : prints };
  });
  const shown = recording("settings.json").scripts;
  const scripts = Object.entries(scriptsOf(tree)).filter(([name]) => name in shown);
  return { settings, scripts: Object.fromEntries(scripts) };
}
