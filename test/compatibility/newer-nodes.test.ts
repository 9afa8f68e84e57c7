// A later release may add kinds, statuses, event types and fields to any answer. Today's clients must take them.
// Features: all
import { createClient } from "@pi-controller/client";
import { definitions } from "@pi-controller/client/procedures";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import { describe, expect, it } from "vitest";
import { outputText } from "../../packages/cli/src/output/show.ts";
import { newerAnswers, usualAnswer } from "../support/newer-answers.ts";

const procedures = definitions.filter(
  (each): each is ProcedureDefinition => "effect" in each && each.http?.mediaType === undefined,
);

/** @returns the place and the error of each newer answer that `use` fails on */
async function failuresOf(
  some: readonly ProcedureDefinition[],
  use: (procedure: ProcedureDefinition, answer: unknown) => Promise<unknown>,
): Promise<string[]> {
  const failures = new Set<string>();
  for (const procedure of some) {
    for (const { path, value } of newerAnswers(procedure.output))
      await use(procedure, value).catch((error) => failures.add(`${procedure.name} ${path}: ${error}`));
  }
  return [...failures];
}

function call({ name, output }: ProcedureDefinition, answer: unknown): Promise<unknown> {
  const client = createClient({ baseUrl: "http://127.0.0.1", fetch: async () => Response.json(answer) });
  return client.call({ name, output, http: { method: "GET", path: "/" } }, {});
}

describe("the answers of a newer node", () => {
  it("are generated for every procedure", () => {
    expect(
      procedures.filter(({ output }) => usualAnswer(output) === undefined).map(({ name }) => name),
    ).toEqual([]);
  });

  it("are accepted by the SDK", async () => {
    expect(await failuresOf(procedures, call)).toEqual([]);
  });

  it("are shown by pictl", async () => {
    const show = async (procedure: ProcedureDefinition, answer: unknown) => {
      const output = await call(procedure, answer);
      for (const format of [undefined, "wide"] as const)
        await outputText(procedure, output, { format, columns: 200 });
    };
    expect(
      await failuresOf(
        procedures.filter(({ yields }) => yields !== true),
        show,
      ),
    ).toEqual([]);
  });

  it("are still refused by the SDK if a field is missing or has another type", async () => {
    const [listDevices] = procedures.filter(({ name }) => name === "devices.list");
    for (const answer of [{}, { items: [{ kind: "newer" }] }, { items: 1 }])
      await expect(listDevices && call(listDevices, answer)).rejects.toMatchObject({ code: "INTERNAL" });
  });
});
