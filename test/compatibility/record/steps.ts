import { generalise } from "../match.ts";
import type { Answer, Player, Request, Step } from "../session.ts";

/** Measurements and texts for people. They may be equal in two runs, and still differ in a third. */
const VARIES: Readonly<Record<string, string>> = {
  ageMs: "{number}",
  // Null until there are two samples.
  cpuUsage: "{any}",
  description: "{text}",
  detail: "{text}",
  diskUsedBytes: "{number}",
  etag: "{text}",
  kernel: "{text}",
  load: "{list}",
  localHealth: "{number}",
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

/** Plays each step on two meshes, and records only the kind of a value that differs between them. */
export async function recordSteps<Recorded extends Step>(
  steps: readonly Recorded[],
  players: readonly [Player, Player],
): Promise<Recorded[]> {
  const done: Recorded[] = [];
  for (const step of steps) {
    const [first, second] = await Promise.all(players.map((player) => player.play(step)));
    const exact = "ask" in step ? (step.only ?? []).map((path) => path.split(".").at(-1)) : [];
    const common = lasting(generalise(first, second, [players[0].names, players[1].names]), exact);
    if ("ask" in step) done.push({ ...step, answer: shortened(common as Answer, step) });
    else done.push("hear" in step ? { ...step, messages: common as unknown[] } : step);
  }
  return done;
}

/** Error messages may be reworded at any time. Programs rely on the code and the fields. */
function shortened({ body, ...answer }: Answer, { ask, only }: Request): Answer {
  if (answer.status === 504) throw new Error(`${ask} timed out. Record on a less busy machine.`);
  if (body === undefined) return answer;
  if (answer.status >= 400) {
    const { code, fields } = body as { code: string; fields?: readonly { field: string }[] };
    return { ...answer, body: { code, ...(fields && { fields: fields.map(({ field }) => ({ field })) }) } };
  }
  if (only === undefined) return { ...answer, body };
  const picked = (value: unknown) => pick(value, only);
  const { items } = body as { items?: readonly unknown[] };
  if (only.some((path) => path.startsWith("items."))) return { ...answer, body: picked(body) };
  return {
    ...answer,
    body: items === undefined ? picked(body) : { ...(body as object), items: items.map(picked) },
  };
}

/** Keeps only the fields at the dotted paths. A path applies to every item of a list. */
function pick(value: unknown, paths: readonly string[]): unknown {
  if (Array.isArray(value)) return value.map((item) => pick(item, paths));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, inner]) => {
      if (paths.includes(key)) return [[key, inner]];
      const below = paths
        .filter((path) => path.startsWith(`${key}.`))
        .map((path) => path.slice(key.length + 1));
      return below.length === 0 ? [] : [[key, pick(inner, below)]];
    }),
  );
}

/** Replaces values that vary with their kind. @param exact fields that a step asks for by name, which keep their values */
function lasting(value: unknown, exact: readonly (string | undefined)[]): unknown {
  if (Array.isArray(value)) return value.map((item) => lasting(item, exact));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => {
      const isKept = inner === null || inner === "" || exact.includes(key);
      return [key, (isKept ? undefined : VARIES[key]) ?? lasting(inner, exact)];
    }),
  );
}
