import { createCluster } from "@pi-controller/clusters/contract";
import { expect, it } from "vitest";
import { parseCommandLine } from "../command-line.ts";
import { fieldsOf } from "./fields.ts";
import { withSelector } from "./selector.ts";

function flagsAfter(args: string) {
  const fields = fieldsOf(createCluster);
  const line = parseCommandLine(args.split(" "), [...fields.positional, ...fields.flags]);
  return withSelector(line, fields, { selectNodes: async () => ["porch"] });
}

it("takes the nodes of a command from -l", async () => {
  expect(await flagsAfter("home -l room=garden")).toMatchObject({ nodes: ["porch"] });
});

it("refuses -l together with the name of a node", async () => {
  await expect(flagsAfter("home kitchen -l room=garden")).rejects.toThrow("not both");
});
