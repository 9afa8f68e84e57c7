// Writes down what programs saw of the released version: see README.md.
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";
import { shapeOf } from "./api-shape.ts";
import type { work } from "./client-program.ts";
import { generalise } from "./match.ts";
import {
  archive,
  certificateRequest,
  openData,
  pisOf,
  type RecordedData,
  type RecordedSettings,
  read,
  released,
} from "./released.ts";
import { type Answer, type Part, Player, type Request, type Step, startPeers } from "./session.ts";
import { scriptsOf, understood } from "./settings.ts";

/** They are the same in two runs, and may be others at any time: figures, and texts for people. */
const VARIES: Readonly<Record<string, string>> = {
  ageMs: "{number}",
  // Null until there are two samples.
  cpuUsage: "{any}",
  description: "{text}",
  detail: "{text}",
  diskUsedBytes: "{number}",
  kernel: "{text}",
  load: "{list}",
  memoryUsedBytes: "{number}",
  meshBytes: "{number}",
  nextCursor: "{text}",
  nodeBytes: "{number}",
  operatingSystem: "{text}",
  processMemoryBytes: "{number}",
  receivedBytes: "{number}",
  remainingMs: "{number}",
  sentBytes: "{number}",
  sequence: "{number}",
  temperatureCelsius: "{number}",
  uptimeSeconds: "{number}",
  version: "{text}",
};

const [given] = process.argv.slice(2);
if (given === undefined) {
  console.error("usage: node test/compatibility/record.ts TREE   (of the released commit, built)");
  process.exit(2);
}
const tree = resolve(given);
const peer = [process.execPath, "--disable-warning=ExperimentalWarning", join(tree, "dist", "peer.mjs")];
// It refuses settings that it does not know, and the tests give all peers these.
const later = ["K3S_CHANNELS_URL", "K3S_DOWNLOAD_URL"].flatMap((key) => ["-u", `PI_CONTROLLER_${key}`]);
const program = ["env", ...later, ...peer];

const cleanup = new Cleanup();
try {
  write("settings.json", recordedSettings());
  write("client.json", await recordedClient());
  write("data.json", await recordedData());
  const { api, session } = await recordedSession();
  write("api.json", api);
  write("session.json", session);
} finally {
  await cleanup.run();
}
execFileSync(join(tree, "node_modules", ".bin", "biome"), ["format", "--write", released], {
  stdio: "inherit",
});

function write(name: string, content: unknown): void {
  writeFileSync(join(released, name), JSON.stringify(content));
}

function recordedSettings(): RecordedSettings {
  const { settings } = read("settings.json");
  const directory = cleanup.temporaryDirectory();
  return {
    settings: settings.map((written) => {
      const prints = understood(written, { program: peer, directory });
      // By default they are those of the machine and of the user who starts it.
      const { "data-dir": _, name: __, ...all } = prints as Record<string, unknown>;
      return {
        ...written,
        prints: written.environment === undefined && written.flags === undefined ? all : prints,
      };
    }),
    scripts: scriptsOf(tree),
  };
}

/** The program runs in the tree, with the client of then. */
async function recordedClient(): Promise<unknown> {
  const there = join(tree, "test", "compatibility");
  mkdirSync(there, { recursive: true });
  cpSync(join(import.meta.dirname, "client-program.ts"), join(there, "client-program.ts"));
  const loaded = (await import(join(there, "client-program.ts"))) as { work: typeof work };
  const [first, second] = pisOf((await startPeers(cleanup, { count: 2, program })).names);
  return loaded.work(first, second, certificateRequest);
}

async function recordedData(): Promise<RecordedData> {
  const { made, found } = read("data.json");
  const started = await startPeers(cleanup, { count: 1, program });
  const player = new Player(cleanup, started);
  for (const step of made) await player.play(step);
  const [first] = started.peers;
  if (first === undefined) throw new Error("One peer was started");
  await first.kill("SIGTERM");
  execFileSync("tar", ["--create", "--gzip", "--file", archive, "--directory", first.dataDirectory, "."]);
  const again = async () => {
    const options = { name: "pi-a", dataDirectory: openData(cleanup), flags: ["--no-mdns"], program };
    const opened = cleanup.peer(await PeerProcess.start(options));
    return new Player(cleanup, { peers: [opened], names: new Map(player.names) });
  };
  const names = Object.fromEntries([...player.names].filter(([name]) => !name.startsWith("pi-a-")));
  const at = new Date().toISOString();
  return { at, names, made, found: await recorded(found, [await again(), await again()]) };
}

async function recordedSession(): Promise<{ readonly api: unknown; readonly session: readonly Part[] }> {
  const start = async () => new Player(cleanup, await startPeers(cleanup, { count: 2, program }));
  const players = [await start(), await start()] as const;
  const session: Part[] = [];
  let api: unknown;
  for (const { about, steps } of read("session.json")) {
    session.push({ about, steps: await recorded(steps, players) });
    const answer = (await players[0].play({
      ask: "GET /api/v1/openapi.json",
      answer: { status: 200 },
    })) as Answer;
    if (answer.status === 200) api = shapeOf(answer.body);
  }
  return { api, session };
}

/** Plays each step twice: what is another value each time is put down as such. */
async function recorded<Recorded extends Step>(
  steps: readonly Recorded[],
  players: readonly [Player, Player],
): Promise<Recorded[]> {
  const done: Recorded[] = [];
  for (const step of steps) {
    const [first, second] = [await players[0].play(step), await players[1].play(step)];
    const common = lasting(generalise(first, second, [players[0].names, players[1].names]));
    if ("ask" in step) done.push({ ...step, answer: shortened(common as Answer, step) });
    else done.push("hear" in step ? { ...step, messages: common as unknown[] } : step);
  }
  return done;
}

/** Texts for people may be put better at any time: of an error a program goes by the code and the fields. */
function shortened({ body, ...answer }: Answer, { only }: Request): Answer {
  if (body === undefined) return answer;
  if (answer.status >= 400) {
    const { code, fields } = body as { code: string; fields?: readonly { field: string }[] };
    return { ...answer, body: { code, ...(fields && { fields: fields.map(({ field }) => ({ field })) }) } };
  }
  if (only === undefined) return { ...answer, body };
  const picked = (value: unknown) =>
    Object.assign({}, ...only.map((path) => pick(value, path.split(".")))) as object;
  const { items } = body as { items?: readonly unknown[] };
  return {
    ...answer,
    body: items === undefined ? picked(body) : { ...(body as object), items: items.map(picked) },
  };
}

function pick(value: unknown, [key = "", ...rest]: readonly string[]): object {
  const inner = (value as Readonly<Record<string, unknown>>)[key];
  return { [key]: rest.length === 0 ? inner : pick(inner, rest) };
}

function lasting(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(lasting);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => {
      const isEmpty = inner === null || inner === "";
      return [key, isEmpty ? inner : (VARIES[key] ?? lasting(inner))];
    }),
  );
}
