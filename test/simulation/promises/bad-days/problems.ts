// Whatever has stopped working is in the list of problems, and leaves it when it works again.
import { expect } from "vitest";
import type { Home } from "./home.ts";
import type { Pi } from "./pi.ts";

interface Listed {
  readonly id: string;
  readonly key: string;
  readonly severity: string;
  readonly title: string;
  readonly effects: readonly Listed[];
}

/** The problems that a trouble may leave behind, because only the owner can end them: an incident, and the reminder to check the kit. */
const LASTING: readonly RegExp[] = [/^guard trip /, /^backup kit$/];

async function itemsOf<Item>(pi: Pi, path: string): Promise<Item[]> {
  return (await pi.send<{ items: Item[] }>(`GET ${path}`)).items;
}

/** The keys of all that a node lists as not working. */
export async function listedKeys(pi: Pi): Promise<string[]> {
  return (await itemsOf<Listed>(pi, "problems"))
    .flatMap((problem) => [problem, ...problem.effects])
    .filter(({ severity }) => severity !== "info")
    .map(({ key }) => key);
}

/** The keys of what does not work, according to the features' own routes. */
async function expectedKeys(pi: Pi): Promise<string[]> {
  const nodes = await itemsOf<{ id: string; kind: string; membership: { state: string } }>(
    pi,
    "nodes?kind=peer",
  );
  const devices = await itemsOf<{ name: string; node: string; state: { status: string } }>(pi, "devices");
  const rules = await itemsOf<{ name: string; status: string }>(pi, "rules");
  const channels = await itemsOf<{ name: string; state: string }>(pi, "alert-channels");
  const jobs = await itemsOf<{ id: string; kind: string; state: string; targets: { id: string }[] }>(
    pi,
    "jobs",
  );
  const { storage } = await pi.send<{ storage: string | null }>("GET session");
  const down = nodes.filter(({ membership }) => membership.state !== "alive").map(({ id }) => id);
  const keys = (kind: string, items: readonly { name: string }[]) =>
    items.map(({ name }) => `${kind} ${name}`);
  return [
    ...down.map((id) => `node ${id}`),
    ...keys(
      "device",
      devices.filter(({ node, state }) => state.status === "failed" || down.includes(node)),
    ),
    ...keys(
      "rule",
      rules.filter(({ status }) => status === "failing" || status === "suspended"),
    ),
    ...keys(
      "channel",
      channels.filter(({ state }) => state === "failing"),
    ),
    ...jobs
      .filter(({ kind, state }) => kind !== "once" && state !== "paused")
      .flatMap(({ id, targets }) =>
        targets.filter((node) => down.includes(node.id)).map((node) => `job target ${id} ${node.id}`),
      ),
    ...(storage === null ? [] : ["storage"]),
  ];
}

export function expectBrokenListed(home: Home, pi: Pi): Promise<void> {
  return home.until(async () => {
    const listed = await listedKeys(pi);
    expect((await expectedKeys(pi)).filter((key) => !listed.includes(key))).toEqual([]);
  });
}

/** @param before the keys that were listed before the trouble */
export function expectRecovered(home: Home, before: readonly string[]): Promise<void> {
  return home.until(async () => {
    const keys = await listedKeys(home.first);
    expect(keys.filter((key) => !before.includes(key) && !LASTING.some((each) => each.test(key)))).toEqual(
      [],
    );
    for (const pi of home.pis) expect(await listedKeys(pi)).toEqual(keys);
  });
}
