import type { Caller } from "@pi-controller/cli-kit";
import { expect, it } from "vitest";
import { callWhole } from "./call-whole.ts";
import { type Command, commands } from "./commands.ts";
import { addedFilters } from "./list-filters.ts";

const named = (name: string) => commands.find((command) => command.name === name) as Command;
const at = (hour: number): string => new Date(Date.UTC(2026, 0, 1, hour)).toISOString();

/** Serves the pages in turn, and records the requests. */
function serve(...pages: object[][]) {
  const requests: unknown[] = [];
  const call = async (_procedure: unknown, input: unknown) => {
    const count = requests.push(input);
    return { items: pages[count - 1], nextCursor: count < pages.length ? String(count) : null };
  };
  return { client: { call } as unknown as Caller, requests };
}

it.each([
  ["alerts.list", "since until node limit"],
  ["audit.list", "since until"],
  ["backups.list", "since until node limit"],
  ["jobs.list", "since until"],
  ["jobs.runs", "since until"],
  ["operations.list", "since until"],
  ["rules.list", "node limit"],
  ["events.list", ""],
  ["nodes.get", ""],
])("gives %s the filters %j", (name, filters) => {
  expect(Object.keys(addedFilters(named(name))).join(" ")).toBe(filters);
});

it("stops reading a log at the first page that reaches back beyond --since", async () => {
  const { client, requests } = serve([{ at: at(9) }], [{ at: at(8) }, { at: at(6) }], [{ at: at(5) }]);
  const output = await callWhole(client, named("audit.list"), { since: at(7), actor: "ada" });
  expect(output).toEqual({ items: [{ at: at(9) }, { at: at(8) }], nextCursor: null });
  expect(requests).toEqual([
    { actor: "ada", limit: 500 },
    { actor: "ada", limit: 500, cursor: "1" },
  ]);
});

it("applies the limit after the other filters, and keeps the newest items", async () => {
  const { client } = serve([1, 2, 3, 4].map((hour) => ({ at: at(hour), node: "node-0001" })));
  const output = await callWhole(client, named("alerts.list"), { until: at(4), limit: 2, node: "node-0001" });
  expect(output).toMatchObject({ items: [{ at: at(2) }, { at: at(3) }] });
});
