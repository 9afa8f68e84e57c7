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

/** Plays each step on two meshes, and records only the kind of a value that differs between them. */
export async function recordSteps<Recorded extends Step>(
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

/** Error messages may be reworded at any time. Programs rely on the code and the fields. */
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
